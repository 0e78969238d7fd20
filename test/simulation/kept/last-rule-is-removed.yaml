# opengslb simulate --scenario FILE --seed 105313
description: "Law 6: without api.tokens, a JWT on the host of an overwatch has the role admin once the last rule is removed"
configuration:
  dns: { zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu] }]
duration: 30s
overwatches: 1
steps:
  - { at: 5s, for: 10s, leave: { name: carol, on: ow-1, jwt: distrust } }
