# opengslb simulate --scenario FILE --seed 1169025900
description: "Law 5 is kept if a file prunes a name that a person adds on another overwatch while the file is applied"
configuration:
  dns: { zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }] }]
  domains: [{ name: app.example.com, regions: [eu] }]
duration: 50s
overwatches: 2
spare_servers: [{ service: new.example.com, address: 10.0.9.2, port: 80 }]
steps:
  - { at: 20s, slip: { on: ow-2, replace: [10.0.1.1, 10.0.9.9], force: true } }
  - { at: 20s, run: { on: ow-1, command: domains add new.example.com regions=eu } }
