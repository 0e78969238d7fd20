# opengslb simulate --scenario FILE --seed 1
description: The site begins to redirect to HTTPS, and the name gets SERVFAIL, although the written check passes
overwatches: 1
duration: 41s
hold: 1m
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu] }]
steps:
  - { at: 40s, redirect: all }
