# opengslb simulate --scenario FILE --seed 1
description: "Law 7: a freeze that began during a firewall fault reports an outage after the servers have recovered"
configuration:
  dns: { zones: [example.com] }
  regions: [{ name: eu, health_check: { interval: 3s }, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
installation: init
duration: 6m
overwatches: 1
steps:
  - { at: 20s, for: 40s, block: { from: overwatches, to: [servers], only: checks } }
  - { at: 50s, run: { on: ow-1, command: freeze --for 7m --reason work } }
