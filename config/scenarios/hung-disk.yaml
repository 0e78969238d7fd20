description: The disks of all overwatches hang while a server fails
configuration: configuration.yaml
duration: 10m
steps:
  - { at: 1m, for: 6m, stall: { part: disk, of: overwatches } }
  - { at: 2m, for: 3m, down: any }
