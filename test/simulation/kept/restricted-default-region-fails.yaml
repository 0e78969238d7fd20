# opengslb simulate --scenario FILE --seed 1
description: "Law 7: all servers that the clients of the default region may use fail, and the message only reports a failover"
configuration:
  regions:
    - { name: eu, allowed_regions: [eu], health_check: { interval: 3s, timeout: 1s }, servers: [{ service: app.example.com, address: 10.0.1.1 }] }
    - { name: us, health_check: { interval: 3s, timeout: 1s }, servers: [{ service: app.example.com, address: 10.0.2.1 }] }
  domains: [{ name: app.example.com, regions: [eu, us], ttl: 5, when_all_unhealthy: all }]
  overwatch: { geolocation: { default_region: eu }, notifications: { group_wait: 8s } }
duration: 3m
overwatches: 1
steps:
  - { at: 20s, down: 10.0.1.1 }
