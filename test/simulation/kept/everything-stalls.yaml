# opengslb simulate --scenario FILE --seed 1
description: Servers die and an agent drains while disks, a container engine, the lease store and the webhook hang
configuration:
  dns: { zones: [example.com] }
  regions: [{ name: eu, health_check: { interval: 3s }, servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }] }]
  domains: [{ name: app.example.com, regions: [eu] }]
agents:
  - { name: web, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.3, port: 80 }] }
publish: { zone: example.com }
peers: true
duration: 200s
steps:
  - { at: 60s, for: 60s, stall: { part: engine, of: web } }
  - { at: 60s, for: 60s, stall: { part: lease-store } }
  - { at: 60s, for: 60s, stall: { part: webhook } }
  - { at: 60s, for: 25s, down: 10.0.1.3 }
  - { at: 100s, for: 70s, stall: { part: disk, of: overwatches } }
  - { at: 100s, for: 70s, stall: { part: disk, of: web } }
  - { at: 100s, run: { on: ow-1, command: drain app.example.com 10.0.1.3 --reason work --force } }
  - { at: 100s, for: 30s, down: 10.0.1.1 }
  - { at: 125s, for: 20s, drain: web }
  - { at: 160s, for: 1s, power_cut: ow-1 }
