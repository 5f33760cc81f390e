"""ZooKeeper's classes that guides and Ansible roles run through kafka-run-class.sh."""

import base64
import hashlib

import kzlib

DIGEST = "org.apache.zookeeper.server.auth.DigestAuthenticationProvider"
FOUR_LETTERS = "org.apache.zookeeper.client.FourLetterWordMain"


def test_super_digest(kz):
    assert kzlib.run(kz, "run-class", DIGEST, "super:test", check=0).stdout == (
        "super:test->super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n"
    )

    option = "-Dzookeeper.DigestAuthenticationProvider.digestAlg="
    expected = base64.b64encode(hashlib.sha256(b"a:b").digest()).decode()
    assert kzlib.run(kz, "run-class", option + "SHA-256", DIGEST, "a:b", check=0).stdout == f"a:b->a:{expected}\n"
    assert "unknown digest algorithm" in kzlib.run(kz, "run-class", option + "none", DIGEST, "a:b", check=1).stderr


def test_four_letter_word(dev):
    def srvr(port, status):
        return kzlib.run(dev.kz, "run-class", FOUR_LETTERS, "127.0.0.1", port, "srvr", check=status)

    assert "Mode: standalone\n" in srvr(dev.zk_port, 0).stdout
    assert "no response from 127.0.0.1" in srvr(kzlib.free_port(), 1).stderr
