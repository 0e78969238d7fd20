# opengslb simulate --scenario FILE --seed 900043
description: "Law 1: clients that may not receive the servers of a wildcard get the unready cluster of a name that yields to it"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: []
      nearest: [ us ]
      allowed_regions: [ eu ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2 }
        - { service: db.gslb.example.com, address: 10.0.2.2 }
        - { service: api.gslb.example.com, address: 10.0.2.2 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: round-robin
      when_all_unhealthy: all
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: nodata
      fallback_cname: status.example.net
    - name: api.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      failover_between: regions
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    notifications: { group_wait: 8s }
installation: init
duration: 9m
clusters:
  - name: k8s-eu
    region: eu
    load_balancers: [ 10.0.1.80, 10.0.1.81 ]
    names: [ shop.apps.gslb.example.com, db.gslb.example.com, api.gslb.example.com ]
  - name: k8s-us
    region: us
    load_balancers: [ 10.0.2.80, 10.0.2.81 ]
    names: [ shop.apps.gslb.example.com, db.gslb.example.com ]
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 39s, for: 3m, pods_down: { cluster: k8s-eu, name: shop.apps.gslb.example.com, minor: true } }
  - { at: 40s, for: 30s, crash: ow-2 }
  - { at: 41s, for: 2m30s, ingress_added: { cluster: k8s-eu, name: new.apps.gslb.example.com } }
  - { at: 41s, for: 30s, crash: ow-2 }
  - { at: 41s, for: 3m, pods_down: { cluster: k8s-us, name: shop.apps.gslb.example.com, minor: true } }
  - { at: 42s, for: 2m30s, ingress_added: { cluster: k8s-us, name: api.shop.apps.gslb.example.com } }
  - { at: 51s, for: 30s, crash: ow-2 }
  - { at: 52s, for: 2m30s, ingress_added: { cluster: k8s-us, name: new.apps.gslb.example.com } }
  - { at: 1m, for: 2m, crash: k8s-eu }
  - { at: 1m1s, for: 2m, power_cut: k8s-us }
  - { at: 1m7s, for: 4s, pods_down: { cluster: k8s-eu, name: shop.apps.gslb.example.com } }
  - { at: 1m10s, for: 4s, pods_down: { cluster: k8s-us, name: shop.apps.gslb.example.com } }
  - { at: 1m11s, for: 2m, stop: k8s-us }
  - { at: 1m16s, for: 4s, pods_down: { cluster: k8s-eu, name: shop.apps.gslb.example.com } }
  - { at: 1m19s, for: 1s, pods_down: { cluster: k8s-us, name: shop.apps.gslb.example.com } }
  - { at: 1m23s, for: 2m50s, slow: { server: all, by: 900ms } }
  - { at: 1m35s, for: 1s, pods_down: { cluster: k8s-eu, name: shop.apps.gslb.example.com } }
  - { at: 1m38s, for: 1s, pods_down: { cluster: k8s-us, name: shop.apps.gslb.example.com } }
  - { at: 1m55s, for: 30s, log_lost: ow-2 }
  - { at: 1m56s, for: 2m30s, ingress_added: { cluster: k8s-eu, name: new.apps.gslb.example.com } }
  - { at: 2m15s, for: 2m, power_cut: k8s-eu }
  - { at: 4m28s, for: 1s, pods_down: { cluster: k8s-eu, name: shop.apps.gslb.example.com } }
  - { at: 4m31s, for: 1s, pods_down: { cluster: k8s-us, name: shop.apps.gslb.example.com } }
  - { at: 5m35s, for: 30s, log_lost: ow-2 }
  - { at: 5m36s, for: 2m30s, ingress_added: { cluster: k8s-eu, name: api.shop.apps.gslb.example.com } }
  - { at: 5m55s, for: 2m, block: { from: overwatches, to: [ k8s-eu ] } }
peers: true
