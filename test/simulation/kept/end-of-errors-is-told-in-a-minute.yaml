# opengslb simulate --scenario FILE --seed 946154
description: "Law 7: the end of errors in access logs is told within a minute, although the logs show it late"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: www.gslb.example.com, address: 10.0.1.1 }
        - { service: www.gslb.example.com, address: fd00:1::1 }
        - { service: api.gslb.example.com, address: 10.0.1.1 }
        - { service: api.gslb.example.com, address: fd00:1::1 }
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: www.gslb.example.com, address: 10.0.2.1 }
        - { service: www.gslb.example.com, address: fd00:2::1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: fd00:2::1 }
  domains:
    - name: www.gslb.example.com
      regions: [ site-1, site-2 ]
      ttl: 60
      routing_algorithm: failover
      when_all_unhealthy: servfail
    - name: api.gslb.example.com
      regions: [ site-1, site-2 ]
      ttl: 30
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true }
access_logs:
  - { address: 10.0.1.1, format: per_name }
  - { address: 10.0.2.1, format: per_name }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 2m20s, for: 1m20s, pages_fail: { server: all, share: 20% } }
