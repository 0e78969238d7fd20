# opengslb simulate --scenario FILE --seed 1
description: "Law 6: a start finds a file whose new server does not run yet, and moves the name once that server passes"
overwatches: 1
duration: 100s
hold: 1m
configuration:
  regions: [{ name: eu, servers: [{ service: app.example.com, address: 10.0.1.1 }] }]
  domains: [{ name: app.example.com, regions: [eu] }]
spare_servers: [{ service: app.example.com, address: 10.0.9.1, port: 80 }]
steps:
  - { at: 35s, for: 40s, down: 10.0.9.1 }
  - { at: 40s, deploy: { replace: [10.0.1.1, 10.0.9.1] } }
