#!/usr/bin/env python3
"""Measures the floor of replication: the cost of moving bytes through three sockets into three files.

A sender writes to a leader, which appends to its file and passes the bytes on to two followers with sendfile(), as a
broker does. There are no records, checksums, requests or acknowledgments. The files are stored under TMPDIR."""

import argparse
import contextlib
import json
import multiprocessing
import os
import socket
import tempfile
import time

import machine

CHUNK_BYTES = 256 << 10  # large enough that the interpreter's time does not count
RECORD_BYTES = 1024


def send(connection):
    chunk = os.urandom(CHUNK_BYTES)
    while True:
        connection.sendall(chunk)


def replicate(source, file, followers=()):
    chunk = bytearray(CHUNK_BYTES)
    while source.recv_into(chunk, CHUNK_BYTES, socket.MSG_WAITALL) == CHUNK_BYTES:
        position = file.tell()
        assert file.write(chunk) == CHUNK_BYTES
        for follower in followers:
            assert os.sendfile(follower.fileno(), file.fileno(), position, CHUNK_BYTES) == CHUNK_BYTES


def measure(seconds):
    """Returns the throughput and the replicas' CPU time in the form of fleet.measure(), for records of 1 KiB."""
    machine.prepare_page_cache(tempfile.gettempdir())
    with contextlib.ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        outputs, inputs, files, processes = [], [], [], []
        for _ in range(3):
            outputs.append(stack.enter_context(socket.create_connection(listener.getsockname())))
            inputs.append(stack.enter_context(listener.accept()[0]))
            files.append(stack.enter_context(tempfile.TemporaryFile(buffering=0)))
        for target, *arguments in (
            (replicate, inputs[2], files[2]),
            (replicate, inputs[1], files[1]),
            (replicate, inputs[0], files[0], outputs[1:]),
            (send, outputs[0]),
        ):
            processes.append(multiprocessing.get_context("fork").Process(target=target, args=arguments))
            processes[-1].start()
            stack.callback(processes[-1].join)
            stack.callback(processes[-1].kill)
        *replicas, sender = (process.pid for process in processes)
        stored = lambda: min(os.fstat(file.fileno()).st_size for file in files)

        time.sleep(machine.PEAK_WARM_SECONDS)
        before, interval = stored(), machine.Interval(servers=replicas, clients=[sender])
        machine.sleep_until_write_back(seconds)
        records, result = (stored() - before) / RECORD_BYTES, interval.end()
        assert records and all(process.is_alive() for process in processes), "a process of the floor has failed"
    return result | {"records_s": records / result["seconds"], "cpu_us": 1e6 * result["servers_seconds"] / records}


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=4, help="the longest time to measure (default: 4)")
    print(json.dumps(measure(parser.parse_args().seconds)))
