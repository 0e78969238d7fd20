# opengslb simulate --scenario FILE --seed 1
description: "Law 5: a restart with a full disk forgets that the delegation has changed again"
configuration:
  dns: { zones: [example.com], apex_ttl: 3 }
  overwatch: { dnssec: { dnskey_ttl: 3s } }
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 3 }]
installation: init
duration: 150s
overwatches: 1
delegation: { parent_ns_ttl: 3, ds_ttl: 3, provider_ns_ttl: 60, provider_dnskey_ttl: 3 }
steps:
  - { at: 1s, move: { on: ow-1, to: overwatches } }
  - { at: 45s, disk_full: ow-1 }
  - { at: 70s, step_back: true }
  - { at: 100s, for: 3s, power_cut: ow-1 }
