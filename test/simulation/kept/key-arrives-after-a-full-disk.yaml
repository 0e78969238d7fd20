# opengslb simulate --scenario FILE --seed 3048
description: "Law 6: a peer whose disk was full lacks the new key of a rotation"
configuration:
  regions: [{ name: eu, servers: [{ service: app.gslb.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.gslb.example.com, regions: [eu] }]
  dns: { zones: [gslb.example.com] }
installation: init
duration: 3m
peers: true
steps:
  - { at: 20s, for: 65s, disk_full: ow-1 }
  - { at: 69s, run: { on: ow-2, command: dnssec rotate gslb.example.com } }
