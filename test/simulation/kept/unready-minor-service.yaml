# opengslb simulate --scenario FILE --seed 2004057
description: "Law 7: a name that has left an unready cluster is moved, although its checks pass"
configuration:
  regions:
    - { name: eu, health_check: { interval: 3s, timeout: 2s, path: /health }, servers: [] }
    - { name: us, health_check: { interval: 3s, timeout: 2s, path: /health }, servers: [] }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      address_families: ipv4_first
      health_check: { interval: 8s }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
      address_families: ipv4_first
      health_check: { failure_threshold: 2 }
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
installation: init
duration: 2m10s
clusters:
  - name: k8s-eu
    region: eu
    load_balancers: [ 10.0.1.80, 10.0.1.81 ]
    names: [ app.gslb.example.com, db.gslb.example.com ]
  - { name: k8s-us, region: us, load_balancers: [ 10.0.2.80, 10.0.2.81 ], names: [ app.gslb.example.com ] }
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 42s, for: 3s, ingress_changed: { cluster: k8s-eu, name: db.gslb.example.com, address: none } }
  - { at: 44s, for: 3m, pods_down: { cluster: k8s-eu, name: app.gslb.example.com, minor: true } }
  - { at: 48s, for: 3s, ingress_changed: { cluster: k8s-eu, name: db.gslb.example.com, address: none } }
  - { at: 54s, for: 3s, ingress_changed: { cluster: k8s-eu, name: db.gslb.example.com, address: none } }
peers: true
