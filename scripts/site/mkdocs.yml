# The site that scripts/docs builds. It loads nothing from other servers, so it also works without
# a network.
site_name: memberlist for C++
docs_dir: ../../build/docs/pages
site_dir: ../../build/docs/site
use_directory_urls: false  # so that the pages can be opened as files
theme:
  name: material
  font: false  # no fonts from elsewhere
  features: [content.code.copy, navigation.footer, navigation.indexes, navigation.sections, search.highlight]
  palette:
  - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Dark}}
  - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Light}}
plugins: [search]
markdown_extensions:
- attr_list
- tables
- pymdownx.highlight
- pymdownx.superfences
- toc:
    permalink: true
    slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # as on GitHub
validation:
  anchors: warn
  nav: {not_found: info, omitted_files: ignore}  # scripts/docs adds the API reference later
nav:
- Home: README.md
- Guide:
  - docs/guide/README.md
  - docs/guide/concepts.md
  - docs/guide/first-cluster.md
  - docs/guide/hash-ring.md
  - docs/guide/requests.md
  - docs/guide/messages.md
  - docs/guide/sharing-state.md
  - docs/guide/other-languages.md
  - docs/guide/own-merge.md
  - docs/guide/testing.md
  - docs/guide/keys.md
  - docs/guide/serf-and-consul.md
  - docs/guide/sizing.md
  - docs/guide/monitoring.md
  - docs/guide/troubleshooting.md
  - docs/guide/upgrading.md
  - docs/guide/kubernetes.md
  - docs/guide/migrating.md
  - docs/guide/joining.md
  - docs/guide/transports.md
  - docs/guide/rejoining.md
- Reference:
  - API: api/index.html
  - docs/guarantees.md
  - docs/limits.md
  - docs/differences-from-go.md
  - Events: docs/events.md
  - Events and threads: docs/threads.md
  - Your process: docs/process.md
  - Readiness: docs/readiness.md
  - Errors: docs/errors.md
  - Installing: docs/install.md
  - Compatibility: docs/compatibility.md
  - memberlist-agent: docs/agent.md
  - The agent's options: docs/configuration.md
  - The doctor: docs/doctor.md
  - Status and metrics: docs/status.md
  - Serf: docs/serf.md
  - Consul: docs/consul.md
  - docs/consul-reference.md
  - Messages on topics: docs/topics.md
  - The wire format of tables: docs/tables.md
  - The Go package: interop/go/README.md
  - Go's settings: include/README.md
- Background:
  - Design: docs/design.md
  - Security: docs/security.md
  - Reporting a vulnerability: SECURITY.md
  - Performance:
    - docs/performance.md
    - More benchmarks: docs/benchmarks.md
    - Large clusters: docs/scale.md
    - Packet loss: docs/packet-loss.md
    - The papers repeated: docs/papers/README.md
  - Tests with Go: docs/interop.md
  - docs/guest-cost.md
  - Contributing: CONTRIBUTING.md
  - Changes: CHANGELOG.md
