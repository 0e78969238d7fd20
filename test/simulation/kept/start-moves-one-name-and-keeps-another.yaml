# opengslb simulate --scenario FILE --seed 1
description: "Law 6: a start finds a file that moves one name and removes another, and moves the first"
overwatches: 1
duration: 41s
hold: 1m
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: retired.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu] }, { name: retired.example.com, regions: [eu] }]
spare_servers: [{ service: app.example.com, address: 10.0.9.1, port: 80 }]
steps:
  - { at: 40s, deploy: { replace: [10.0.1.1, 10.0.9.1], without: retired.example.com } }
