# has: pid_mode: host ipc_mode: host runtime: runsc
# has: security_options: no-new-privileges security_options: apparmor=unconfined security_options: label=type:spc_t
# has: security_options: seccomp={\"defaultAction\": \"SCMP_ACT_ERRNO\"}
# has: devices { source: /dev/fuse target: /dev/fuse permissions: rwm }
# has: devices { source: /dev/ttyUSB0 target: /dev/modem permissions: rw }
# has: devices { source: /dev/sda target: /dev/sda permissions: r }
# has: devices { source: /dev/dri permissions: r }
# has: devices { source: nvidia.com/gpu=0 }
# has: device_requests { count: -1 capabilities: gpu } platform: linux/arm64 privileged: true
# has: device_requests { driver: nvidia device_ids: 0 device_ids: 3 capabilities: compute capabilities: gpu }
# has: device_requests { driver: nvidia count: 2 capabilities: gpu }
# has: source: /srv target: /srv read_only: true bind_options { selinux: z }
# lacks: service:agent
# warns: services.trainer.pid: has no effect: only host is supported
# warns: services.trainer.ipc: has no effect: tasks share no namespace with other containers
# warns: selinux: has no effect: a volume is labelled for all containers
services:
  agent:
    image: agent:1
    platform: linux/arm64
    privileged: true
    pid: host
    ipc: host
    runtime: runsc
    security_opt: ["no-new-privileges:true", "apparmor:unconfined", "label:type:spc_t", "seccomp=strict.json"]
    devices:
      - /dev/fuse
      - /dev/ttyUSB0:/dev/modem:rw
      - /dev/sda:r
      - {source: /dev/dri, permissions: r}
      - nvidia.com/gpu=0
    gpus: all
    volumes: ["/srv:/srv:ro,z", "data:/data:z", "shared:/shared:Z"]
  trainer:
    image: trainer:1
    pid: service:agent
    ipc: service:agent
    gpus: [{driver: nvidia, count: 2}]
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, device_ids: ["0", "3"], capabilities: [gpu, compute]}
volumes:
  data:
  shared:
