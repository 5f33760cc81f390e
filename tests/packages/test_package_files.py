"""The release files themselves: checksums, reproducibility, lintian, and the contents of the packages."""

import os
import re
import tarfile

import kzlib
from kzlib.system import packages


def test_checksums_cover_every_file(dist):
    checked = kzlib.run("sha256sum", "--check", "SHA256SUMS", cwd=dist.dir, check=0).stdout
    files = sorted(file.name for file in dist.dir.iterdir() if file.name != "SHA256SUMS")
    assert len(files) == 5 and sorted(re.findall(r"(.*): OK", checked)) == files


def test_files_depend_only_on_source_date_epoch(kz, tmp_path):
    wrapper = tmp_path / "kz"  # much quicker to compress than the binary
    wrapper.write_text(f'#!/bin/sh\nexec "{kz}" "$@"\n')
    wrapper.chmod(0o755)
    epoch = 4_000_000_000  # later than the sources, so that it is not enough to clamp their times
    first = packages.Dist(wrapper, tmp_path / "first", env={"SOURCE_DATE_EPOCH": str(epoch), "TZ": "UTC"})
    second = packages.Dist(wrapper, tmp_path / "second", env={"SOURCE_DATE_EPOCH": str(epoch), "TZ": "Asia/Tokyo"})
    assert first.file("SHA256SUMS").read_text() == second.file("SHA256SUMS").read_text()
    times = kzlib.run(
        "rpm", "-qp", "--queryformat", "%{BUILDTIME} [%{FILEMTIMES} ]", first.file("*.rpm"), check=0
    ).stdout
    assert set(times.split()) == {str(epoch)}
    with tarfile.open(first.file("kz-kafka-*")) as archive:
        assert {member.mtime for member in archive} == {epoch}


def test_lintian_reports_no_error(dist):
    result = kzlib.run(
        "lintian", "--allow-root", "--fail-on", "error", dist.file("*.deb"), timeout=5 * kzlib.LIMIT, check=0
    )
    print(result.stdout)


def test_deb_states_its_installed_size(dist, binary):
    kib = int(kzlib.run("dpkg-deb", "--field", dist.file("*.deb"), "Installed-Size", check=0).stdout)
    assert binary.stat().st_size < kib * 1024 < 2 * binary.stat().st_size


def test_the_documents_have_no_dead_links(dist, tmp_path):
    kzlib.run("dpkg-deb", "--extract", dist.file("*.deb"), tmp_path, check=0)
    kzlib.run("tar", "-C", tmp_path, "-xf", dist.file("kz-kafka-*"), "--wildcards", "*.md", check=0)
    documents = list(tmp_path.rglob("*.md"))
    assert len(documents) == 3
    for text in (document.read_text() for document in documents):
        assert "in kz's repository" in text and not re.findall(r"\]\((?!https?:|#).*", text)


def test_an_upgrade_on_a_full_disk_keeps_an_edited_script(tmp_path):
    """dpkg runs prerm a second time if it fails, and then postinst."""
    script, query = tmp_path / "usr/bin/zkCli.sh", tmp_path / "dpkg-query"
    script.parent.mkdir(parents=True)
    script.write_text("edited")
    query.write_text("#!/bin/sh\necho '0  usr/bin/zkCli.sh'\n")
    query.chmod(0o755)
    deb = kzlib.REPO / "packaging/cpack/deb"
    env = {"DPKG_ROOT": str(tmp_path), "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    attempts = [
        kzlib.run("sh", "-c", 'trap "" XFSZ; ulimit -f 0; sh "$@"', "sh", deb / "prerm", action, env=env)
        for action in ("upgrade", "failed-upgrade")
    ]
    kzlib.run("sh", deb / "postinst", "abort-upgrade", env=env, check=0)
    assert script.read_text() == "edited" and [attempt.returncode for attempt in attempts] == [1, 1]


def test_rpm_installs_into_a_root_directory(dist, binary, tmp_path):
    rpm = ["rpm", "--root", tmp_path]
    kzlib.run(*rpm, "--install", "--nodeps", "--noscripts", dist.file("*.rpm"), check=0)
    assert (tmp_path / "usr/bin/kz").read_bytes() == binary.read_bytes()
    kzlib.run(tmp_path / "usr/bin/kafka-topics.sh", "--version", check=0)
    files = kzlib.run(*rpm, "--query", "kz", "--queryformat", "[%{FILENAMES} %{FILEFLAGS:fflags}\n]", check=0).stdout
    flags = dict(line.split(" ") for line in files.splitlines())
    noreplace = {path for path, flag in flags.items() if flag == "cn"}
    scripts = {f"/usr/bin/{name}" for name in (kzlib.REPO / "packaging/script-names.txt").read_text().split()}
    assert noreplace == {"/etc/kz/server.properties", "/etc/kz/ui.toml", "/etc/kz/zoo.cfg"} | scripts
    assert {
        "/usr/share/doc/kz/LICENSE",
        "/usr/share/doc/kz/THIRD-PARTY-NOTICES",
        "/usr/share/zsh/site-functions/_kz",
    } <= flags.keys()
    # rpm reports a conflict if two packages own a directory with different permissions.
    assert not {"/etc", "/usr/bin", "/usr/lib", "/usr/lib/systemd/system", "/usr/share/man/man1"} & flags.keys()
