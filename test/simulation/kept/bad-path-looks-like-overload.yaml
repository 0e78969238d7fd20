# opengslb simulate --scenario FILE --seed 1
description: "Law 7: a bad path from one overwatch makes a name look overloaded, although its peer reaches all servers"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { validation: { outlier_detection: true }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
        - { service: app.example.com, address: 10.0.1.3 }
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 200s
overwatches: 2
peers: true
steps:
  - { at: 70s, lossy_link: { from: ow-1, to: [servers], share: 40% } }
