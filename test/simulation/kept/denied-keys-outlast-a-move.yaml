# opengslb simulate --scenario FILE --seed 1
description: "Law 5: the first DS record is added while resolvers have cached that the unsigned provider has no keys"
configuration:
  dns: { zones: [example.com], apex_ttl: 3 }
  overwatch: { dnssec: { dnskey_ttl: 3s } }
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 3 }]
installation: init
duration: 90s
overwatches: 1
delegation: { provider_keys: 0, parent_ns_ttl: 3, ds_ttl: 3, provider_ns_ttl: 3, provider_dnskey_ttl: 40 }
steps:
  - { at: 1s, move: { on: ow-1, to: overwatches } }
