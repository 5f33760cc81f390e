"""Checks that the servers reach files only in functions that call assert_may_block(), so that KZ_ASSERT_NONBLOCKING
detects the access on a reactor or a control thread. Needs no build."""

import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
FILE_ACCESS = re.compile(
    r"\bstd::[io]?fstream\b"
    r"|(?<![\w>.:])(?:std)?::(?:open|openat|creat|l?stat|statx|fstatat|statv?fs|f?access(?:at)?|opendir|readlink|realpath"
    r"|rename|unlink|mkdir|rmdir|link|chmod|truncate|utimensat)\("
    r"|\b(?:fopen|freopen|popen|dlopen|getpw(?:uid|nam)\w*|getgr(?:gid|nam)\w*)\("
    r"|\bfilesystem::(?!path\b|perms\b|perm_options\b|current_path\b)\w+[( ]"
    r"|\b(?:BIO_new_file|BIO_read_filename|OSSL_STORE_open\w*|SSL_\w*_file|SSL_CTX_load_verify_\w+)\("
    r"|\b(?:SSL_CTX_set_default_verify_\w+|X509_STORE_(?:load_\w+|set_default_paths)|X509_LOOKUP_\w+)\("
    r"|\bkrb5_init_\w*context\w*\("
)
# These call assert_may_block() themselves.
CHECK = re.compile(r"\b(?:assert_may_block|Krb5Session::open|retry_open)\(")
EXCEPTIONS = {
    ("cmd/environment/log4j.cc", "filesystem::equivalent("): "at startup",
    ("cmd/environment/system_properties.cc", "getpwuid("): "at startup",
    ("cmd/server/common/zookeeper_environment.cc", "getpwuid("): "only in ZooKeeper, whose reactor has no such rule",
    ("cmd/server/kafka/session_watchdog.cc", "::open("): "/dev/null, in a process of its own",
    ("cmd/server/node_storage.cc", "filesystem::permissions("): "at startup",
    ("cmd/server/zookeeper/dynamic_config_files.cc", "filesystem::status("): "only in ZooKeeper",
    ("cmd/server/zookeeper/dynamic_config_files.cc", "filesystem::weakly_canonical("): "only in ZooKeeper",
    ("net/kerberos/gss_context.cc", "::access("): "a file in memory",
    ("storage/file_descriptor_reserve.cc", "::open("): "/dev/null",
    ("storage/fs.cc", "filesystem::is_other("): "the read that follows is checked",
    ("storage/posix_fs.cc", "std::ifstream"): "/proc",
}


def unchecked_accesses(text):
    """A check covers the code up to the next empty line."""
    found = set()
    for paragraph in re.sub(r"//.*", "//", text).split("\n\n"):
        check = CHECK.search(paragraph)
        found |= set(FILE_ACCESS.findall(paragraph[: check.start() if check else None]))
    return found


def test_each_file_access_is_checked():
    """Use FileSystem, or call assert_may_block() first. A reactor reads a file with net::FileJob."""
    assert {
        (str(path.relative_to(REPO)), access)
        for top in ("core", "storage", "net", "cmd/server", "cmd/environment")
        for path in (REPO / top).rglob("*")
        if path.suffix in (".h", ".cc")
        for access in unchecked_accesses(path.read_text())
    } == set(EXCEPTIONS)


@pytest.mark.parametrize(
    "sample",
    [
        "std::ifstream in(path);",
        'FILE* f = std::fopen(path, "r");',
        "if (::stat(path, &info) != 0) return;",
        "std::filesystem::exists(path);",
        "SSL_CTX_use_certificate_chain_file(context, path);",
        "SSL_CTX_load_verify_locations(context, path, nullptr);",
        'BIO_new_file(path, "r");',
        "krb5_init_context(&context);",
    ],
)
def test_unchecked_access_is_rejected(sample):
    assert unchecked_accesses(sample)
    assert unchecked_accesses(f"assert_may_block(path);\n\n{sample}")
    assert not unchecked_accesses(f"assert_may_block(path);\n{sample}")
