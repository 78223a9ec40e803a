# `make docs` builds the site. pages.py adds the navigation, and the files outside of docs/.
site_name: Raftsman
docs_dir: ../../docs
site_dir: ../../dist/site
strict: true
hooks: [pages.py]
validation: { anchors: warn, absolute_links: warn, unrecognized_links: warn, omitted_files: ignore }
theme:
  name: material
  font: false # The site loads nothing from other hosts.
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - {
        media: "(prefers-color-scheme: light)",
        scheme: default,
        primary: teal,
        toggle: { icon: material/weather-night, name: Dark },
      }
    - {
        media: "(prefers-color-scheme: dark)",
        scheme: slate,
        primary: teal,
        toggle: { icon: material/weather-sunny, name: Light },
      }
markdown_extensions:
  - pymdownx.superfences
  - pymdownx.escapeall
  - sane_lists
  - toc:
      permalink: true
      # The anchors that GitHub makes.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
