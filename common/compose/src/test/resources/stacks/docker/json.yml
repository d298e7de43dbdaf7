# has: target_port: 80 published_port: 80
---
{"version": "3", "services": {"web": {"image": "web:1", "ports": ["80:80"]}}}
...
