"""MkDocs hooks that let the pages in docs/ stay plain Markdown, as a repository browser shows it."""

import logging
import os
import pathlib
import re

from mkdocs.structure.files import File
from mkdocs.utils import get_relative_url

REPO = pathlib.Path(__file__).resolve().parents[2]
log = logging.getLogger("mkdocs.hooks")


def on_files(files, config):
    """Adds the style sheet, the console's icon and the scripts that site.sh has downloaded."""
    for path in (
        REPO / "packaging/site/site.css",
        REPO / "cmd/ui/web/src/icon.svg",
        *REPO.glob("build/site-tools/assets/*"),
    ):
        files.append(File.generated(config, f"assets/{path.name}", abs_src_path=str(path)))


def on_page_markdown(markdown, page, config, files):
    """Removes what only the tests of the guides read, and resolves the links that leave docs/."""

    def resolve(link):
        text, path, anchor = link.groups()
        target = (pathlib.Path(page.file.abs_src_path).parent / path).resolve()
        if target.is_relative_to(pathlib.Path(config.docs_dir).resolve()):
            return link[0]
        if not target.exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, path)
        source_url = os.environ.get("SOURCE_URL")
        return f"[{text}]({source_url}/{target.relative_to(REPO)}{anchor})" if source_url else text

    markdown = re.sub(r"(?ms)^<!--.*?-->$", "", markdown)
    markdown = re.sub(r"(?m)^(```\w+) .*", r"\1", markdown)
    return re.sub(r"\[([^\[\]]+)\]\((\.\./[^)#]*)([^)]*)\)", resolve, markdown)


def on_post_page(output, page, config):
    """Loads Mermaid, which has several megabytes, only on the pages that have a diagram."""
    if 'class="mermaid"' not in output:
        return output
    return output.replace(
        "</main>", f'</main><script src="{get_relative_url("assets/mermaid.js", page.url)}"></script>'
    )
