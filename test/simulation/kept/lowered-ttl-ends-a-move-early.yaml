# opengslb simulate --scenario FILE --seed 1
description: "Law 5: the way out removes the old key while resolvers have answers from before a TTL was lowered"
configuration:
  dns: { zones: [example.com], apex_ttl: 3 }
  overwatch: { dnssec: { dnskey_ttl: 3s } }
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 3 }]
installation: init
duration: 2m
overwatches: 1
delegation: { parent_ns_ttl: 3, ds_ttl: 3, provider_ns_ttl: 3, provider_dnskey_ttl: 3 }
steps:
  - { at: 1s, move: { on: ow-1, to: overwatches } }
  - { at: 50s, run: { on: ow-1, command: domains set app.example.com ttl=300 } }
  - { at: 53s, run: { on: ow-1, command: domains set app.example.com ttl=3 } }
  - { at: 55s, move: { on: ow-1, to: provider } }
