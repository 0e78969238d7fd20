# opengslb simulate --scenario FILE --seed 2003019
description: "Law 2: the check of a cluster follows the path of its region"
configuration:
  regions:
    - { name: eu, health_check: { interval: 10s, timeout: 2s, path: /health }, servers: [] }
    - { name: us, health_check: { interval: 10s, timeout: 2s, path: /health }, servers: [] }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: sticky
      when_all_unhealthy: all
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      when_all_unhealthy: last_healthy
      address_families: independent
      failback: manual
      outlier_detection: false
      health_check: { failure_threshold: 2 }
    - name: api.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: sticky
      fallback_cname: status.example.net
  dns: { zones: [ gslb.example.com ], alias_networks: [ 10.0.8.0/24 ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s, peer_wait: 15s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 3m30s
clusters:
  - name: k8s-eu
    region: eu
    load_balancers: [ 10.0.1.80, 10.0.1.81 ]
    names: [ app.gslb.example.com, db.gslb.example.com, api.gslb.example.com ]
  - name: k8s-us
    region: us
    load_balancers: [ 10.0.2.80, 10.0.2.81 ]
    names: [ app.gslb.example.com, db.gslb.example.com, api.gslb.example.com ]
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: next.example.net, addresses: [ 203.0.113.9 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
steps:
  - { at: 1m, run: { on: ow-2, command: regions set eu health_check.path=/shop } }
  - { at: 2m10s, for: 1m, pages_fail: { server: 10.0.1.80, share: 100%, seen_by: { path: /shop } } }
peers: true
