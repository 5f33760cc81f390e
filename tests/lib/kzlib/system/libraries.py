"""The C++ library for simulated hosts and containers. GCC 16 may be installed in a directory that they hide."""

import functools
import pathlib
import re

import kzlib


@functools.cache
def cxx_library():
    """Returns the C++ library that kz loads, and the system's, which it must replace. Returns neither if kz is static
    or loads the system's."""
    loaded = dict(re.findall(r"(\S+) => (/.*) \(0x", kzlib.run("ldd", kzlib.KZ).stdout))
    if "libstdc++.so.6" not in loaded:
        return ()
    own = pathlib.Path(loaded["libstdc++.so.6"]).resolve()
    system = pathlib.Path(loaded["libc.so.6"]).with_name("libstdc++.so.6").resolve()
    return () if own == system else (own, system)
