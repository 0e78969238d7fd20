# opengslb simulate --scenario FILE --seed 1
description: "Law 6: after init, no file restores a removed mapping, so its clients are no longer restricted"
installation: init
configuration:
  dns: { zones: [example.com] }
  overwatch: { geolocation: { custom_mappings: [{ cidr: 10.200.0.0/16, region: eu }] } }
  regions:
    - { name: eu, allowed_regions: [eu], servers: [{ service: app.example.com, address: 10.0.1.1 }] }
    - { name: us, servers: [{ service: app.example.com, address: 10.0.2.1 }] }
  domains: [{ name: app.example.com, regions: [eu, us] }]
duration: 30s
overwatches: 1
steps:
  - { at: 10s, run: { on: ow-1, command: geo remove 10.200.0.0/16 } }
