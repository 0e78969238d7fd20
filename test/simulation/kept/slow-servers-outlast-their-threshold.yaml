# opengslb simulate --scenario FILE --seed 901305
description: "Law 2: a manual primary that responds late stays while closer looks may be the cause"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
        - { service: api.gslb.example.com, address: 10.0.1.2 }
      capacity: 150%
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
      capacity: 150%
    - { name: ap, health_check: { interval: 3s, timeout: 2s, path: /health }, servers: [], capacity: 150% }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: round-robin
      slow_start: 30s
      when_all_unhealthy: servfail
      aliases: [ alias-apps.gslb.example.com ]
      outlier_detection: false
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 30
      routing_algorithm: failover
      failback: manual
      fallback_cname: status.example.net
    - { name: api.gslb.example.com, regions: [ eu, us, ap ], ttl: 5, routing_algorithm: round-robin }
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
installation: init
peers: true
duration: 1m50s
clusters:
  - name: k8s-eu
    region: eu
    load_balancers: [ 10.0.1.80, 10.0.1.81 ]
    names: [ shop.apps.gslb.example.com, db.gslb.example.com, api.gslb.example.com ]
  - name: k8s-us
    region: us
    load_balancers: [ 10.0.2.80, 10.0.2.81 ]
    names: [ shop.apps.gslb.example.com, db.gslb.example.com, api.gslb.example.com ]
  - name: k8s-ap
    region: ap
    load_balancers: [ 10.0.3.80, 10.0.3.81 ]
    names: [ shop.apps.gslb.example.com, api.gslb.example.com ]
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 1m20s, for: 4m20s, slow: { server: all, by: 3s } }
