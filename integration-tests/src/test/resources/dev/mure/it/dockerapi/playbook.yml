- hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - community.docker.docker_swarm:
        state: present
        dispatcher_heartbeat_period: 7000000000
        snapshot_interval: 5000
        task_history_retention_limit: 3
        labels: {site: a}
    - community.docker.docker_network:
        name: play-back
        driver: overlay
        ipam_config: [{subnet: 10.92.0.0/16, gateway: 10.92.0.254}]
    - community.docker.docker_secret: {name: play-key, data: key}
    - community.docker.docker_swarm_service: {name: play-minimal, image: "redis:3.0.6"}
    - community.docker.docker_swarm_service:
        name: play-full
        image: redis:3.0.6
        replicas: 1
        env: {B: "2", A: "1"}
        healthcheck: {test: [CMD-SHELL, "true"], interval: 2s}
        limits: {memory: 64M}
        restart_config: {condition: on-failure, window: 0s}
        update_config: {parallelism: 2, order: start-first}
        networks: [{name: play-back, aliases: [web, app], options: {com.example.note: kept}}]
        secrets: [{secret_name: play-key}]
        publish: [{target_port: 80, published_port: 8092}, {target_port: 81}]
