# opengslb simulate --scenario FILE --seed 2004114
description: "Law 7: the end of errors is told within a minute, although a server has visitors from few networks"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health, type: dns, query_name: example.net }
      servers: [ { service: www.gslb.example.com, address: 10.0.1.1 }, { service: api.gslb.example.com, address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health, type: dns, query_name: example.net }
      servers: [ { service: www.gslb.example.com, address: 10.0.2.1 }, { service: api.gslb.example.com, address: 10.0.2.1 } ]
    - name: site-3
      health_check: { interval: 5s, timeout: 4s, path: /health, type: dns, query_name: example.net }
      servers: [ { service: www.gslb.example.com, address: 10.0.3.1 }, { service: api.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - { name: www.gslb.example.com, regions: [ site-1, site-2, site-3 ], ttl: 10, routing_algorithm: failover }
    - { name: api.gslb.example.com, regions: [ site-1, site-2, site-3 ], ttl: 30, routing_algorithm: round-robin }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 10m
overwatches: 3
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
  - { address: 10.0.3.1 }
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
  - { address: 10.0.3.1, format: json }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 2m9s, for: 5m40s, pages_fail: { server: all, share: 20% } }
