# The documentation site. `make site` builds it; open build/site/index.html.
site_name: kz
site_description: Kafka, ZooKeeper and their tools in one native binary
site_dir: build/site

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# A page loads nothing from other hosts. Web fonts and `repo_url` would.
theme:
  name: material
  font: false
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: black
      toggle: { icon: material/weather-night, name: Switch to dark mode }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: black
      toggle: { icon: material/weather-sunny, name: Switch to light mode }
extra_css: [assets/site.css]
extra:
  polyfills: [assets/iframe-worker.js] # lets the search work without a web server

plugins:
  - search:
      # Chinese has no spaces. The plugin has jieba find the words, and puts a zero-width space between them.
      separator: '[\s\-\u200b、。，：；？！（）]+'
  - offline
hooks: [packaging/site/hooks.py]

markdown_extensions:
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # the same anchors as on GitHub
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

not_in_nav: /examples/*/ # hooks.py generates these pages, and the page Examples lists them
nav:
  - Start:
      - Overview: README.md
      - install.md
      - getting-started.md
      - three-hosts.md
      - 简体中文: [zh/getting-started.md, zh/three-hosts.md]
  - Concepts:
      - concepts/topics.md
      - concepts/replication.md
      - concepts/consumer-groups.md
      - concepts/zookeeper.md
      - concepts/failures.md
  - Guides:
      - Toolkit:
          - records.md
          - schemas.md
          - copy.md
          - rebalancing.md
          - cluster-state.md
          - znodes.md
          - console.md
      - Develop:
          - testing-with-kz.md
          - consumer-protocol.md
          - kraft-configuration.md
      - Deploy:
          - deploy.md
          - manual-setup.md
          - containers.md
          - kubernetes.md
      - Operate:
          - security.md
          - kerberos.md
          - monitoring.md
          - backup-restore.md
          - troubleshooting.md
      - Migrate:
          - migration.md
          - migration-to-kraft.md
  - Examples: examples/README.md
  - Reference:
      - reference/commands.md
      - reference/dev-api.md
      - reference/jmx-exporter.md
      - reference/configuration.md
      - reference/configuration-notes.md
      - reference/cluster-toml.md
      - reference/container-variables.md
      - reference/restarts.md
      - reference/recovery.md
      - reference/limits.md
      - reference/known-issues.md
      - reference/compatibility.md
      - reference/differences.md
      - benchmarks.md
  - Internals:
      - internals/architecture.md
      - internals/design-rules.md
      - internals/replication.md
      - internals/storage.md
      - internals/consumer-groups.md
      - internals/zookeeper.md
      - internals/durability.md
      - internals/testing.md
      - internals/extending.md
