"""Hooks for MkDocs. The site has the repository's layout, so that the same links work in both."""

import re
from pathlib import Path

from mkdocs.structure.files import File

ROOT = Path(__file__).resolve().parents[2]
LINK = re.compile(r"\]\(([^()\s#:]+)(?:#[^()\s]*)?\)")


def list_links(text, folder):
    paths = ((folder / target).resolve() for target in LINK.findall(text))
    return [path.relative_to(ROOT).as_posix() for path in paths if path.is_file()]


def on_config(config):
    """The navigation follows the manual's table of contents."""
    config.nav = [{"Overview": "README.md"}, "docs/README.md"]
    listed = set()
    for section in (ROOT / "docs/README.md").read_text("utf8").split("\n## ")[1:]:
        pages = [page for page in dict.fromkeys(list_links(section, ROOT / "docs")) if page not in listed]
        listed.update(pages)
        if pages:
            config.nav.append({section.splitlines()[0]: pages})
    internals = (path.relative_to(ROOT).as_posix() for path in sorted(ROOT.glob("docs/internals/**/*.md")))
    config.nav += [{"Internals": [page for page in internals if page not in listed]}, "CHANGELOG.md"]


def on_files(files, config):
    """Moves the manual below docs/, and adds each file that a page links to."""
    manual = [file for file in files if file.src_dir == config.docs_dir]
    for file in manual:
        files.remove(file)
    wanted = ["README.md", *(f"docs/{file.src_uri}" for file in manual)]
    for name in wanted:
        if files.get_file_from_path(name) is None:
            files.append(File(name, str(ROOT), config.site_dir, config.use_directory_urls))
            if name.endswith(".md"):
                wanted += list_links((ROOT / name).read_text("utf8"), (ROOT / name).parent)


def on_page_content(html, **_):
    """GitHub needs a backslash before a bar in a table, also in code, where MkDocs would show it."""
    return re.sub(r"<td>.*", lambda cell: cell[0].replace("\\|", "|"), html)
