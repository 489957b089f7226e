/// The keys of a service. Source: compose-spec, schema/compose-spec.json.
extension Shape {
    private static let texts = Shape.list(.value)

    static let service = Shape.mapping(
        basics.merging(limits) { $1 }.merging(surroundings) { $1 }.merging(["deploy": deploy, "build": build]) { $1 })

    private static let basics: [String: Shape] = [
        "annotations": .pairs, "attach": .value, "command": .command, "configs": references(in: ""),
        "container_name": .value,
        "credential_spec": .anything,
        "depends_on": .named(
            .mapping(["condition": .value, "required": .value, "restart": .value]),
            listed: ["condition": "service_started", "required": "true"]),
        "develop": .anything, "entrypoint": .command,
        "env_file": .list(
            .mapping(["path": .path, "required": .value, "format": .value], short: ["path"]), .environmentFiles),
        "environment": .pairs, "expose": texts,
        "extends": .mapping(["service": .value, "file": .path], short: ["service"]),
        "healthcheck": .mapping([
            "disable": .value, "interval": .value, "retries": .value, "start_interval": .value, "start_period": .value,
            "test": .test, "timeout": .value,
        ]),
        "hostname": .value, "domainname": .value, "image": .value, "init": .value, "labels": .pairs,
        "label_file": .list(.path),
        "logging": .driver,
        "models": .anything, "platform": .value, "post_start": hooks, "pre_stop": hooks, "profiles": texts,
        "provider": .anything, "pull_policy": .value, "pull_refresh_after": .value, "restart": .value,
        "runtime": .value,
        "scale": .value, "secrets": secrets, "stdin_open": .value, "stop_grace_period": .value,
        "stop_signal": .value,
        "pre_start": .list(
            .mapping([
                "command": .command, "environment": .pairs, "image": .value, "per_replica": .value,
                "privileged": .value,
                "user": .value, "working_dir": .value,
            ])),
        "tty": .value, "use_api_socket": .value, "user": .value, "working_dir": .value,
    ]

    /// Commands beside a container's own.
    private static let hooks = Shape.list(
        .mapping([
            "command": .command, "environment": .pairs, "privileged": .value, "user": .value, "working_dir": .value,
        ]))

    static let driverFields: [String: Shape] = ["driver": .value, "options": .named(.value)]

    private static let secrets = references(in: "/run/secrets")

    private static func references(in folder: String) -> Shape {
        .list(
            .mapping(
                ["source": .value, "target": .value, "env": .value, "uid": .value, "gid": .value, "mode": .value],
                short: ["source"]),
            .files(folder))
    }

    private static let limits: [String: Shape] = [
        "blkio_config": .mapping([
            "weight": .value, "weight_device": .list(.mapping(["path": .value, "weight": .value])),
            "device_read_bps": rates, "device_read_iops": rates, "device_write_bps": rates, "device_write_iops": rates,
        ]),
        "cpu_count": .value, "cpu_percent": .value, "cpu_period": .value, "cpu_quota": .value, "cpu_rt_period": .value,
        "cpu_rt_runtime": .value, "cpu_shares": .value, "cpus": .value, "cpuset": .value, "gpus": .anything,
        "mem_limit": .value, "mem_reservation": .value, "mem_swappiness": .value, "memswap_limit": .value,
        "oom_kill_disable": .value, "oom_score_adj": .value, "pids_limit": .value, "shm_size": .value,
        "storage_opt": .anything,
        "ulimits": .named(.mapping(["soft": .value, "hard": .value], short: ["soft", "hard"])),
    ]

    /// The most that may be read from or written to disks.
    private static let rates = Shape.list(.mapping(["path": .value, "rate": .value]))

    /// Settings about the container's host and other containers.
    private static let surroundings: [String: Shape] = [
        "cap_add": texts, "cap_drop": texts, "cgroup": .value, "cgroup_parent": .value, "device_cgroup_rules": texts,
        "devices": .list(.mapping(["source": .value, "target": .value, "permissions": .value]), .devices),
        "dns": texts, "dns_opt": texts, "dns_search": texts, "external_links": texts,
        "extra_hosts": .list(.value, .hosts), "group_add": texts, "ipc": .value, "isolation": .value, "links": texts,
        "mac_address": .value, "network_mode": .value,
        "networks": .named(
            .mapping([
                "aliases": texts, "driver_opts": .named(.value), "gw_priority": .value, "interface_name": .value,
                "ipv4_address": .value, "ipv6_address": .value, "link_local_ips": texts, "mac_address": .value,
                "priority": .value,
            ]), listed: [:]),
        "pid": .value,
        "ports": .list(
            .mapping([
                "app_protocol": .value, "host_ip": .value, "mode": .value, "name": .value, "protocol": .value,
                "published": .value, "target": .value,
            ]), .ports),
        "privileged": .value, "read_only": .value, "security_opt": texts, "sysctls": .pairs,
        "tmpfs": .list(.value, .tmpfs),
        "userns_mode": .value, "uts": .value,
        "volumes": .list(
            .mapping([
                "type": .value, "source": .value, "target": .value, "read_only": .value, "consistency": .value,
                "bind": .mapping([
                    "create_host_path": .value, "propagation": .value, "recursive": .value, "selinux": .value,
                ]),
                "image": .mapping(["subpath": .value]), "tmpfs": .mapping(["size": .value, "mode": .value]),
                "volume": .mapping(["labels": .pairs, "nocopy": .value, "subpath": .value]),
            ]), .volumes),
        "volumes_from": texts,
    ]

    private static let deploy = Shape.mapping([
        "endpoint_mode": .value, "labels": .pairs, "mode": .value,
        "placement": .mapping([
            "constraints": texts, "max_replicas_per_node": .value,
            "preferences": .list(.mapping(["spread": .value])),
        ]),
        "replicas": .value,
        "resources": .mapping([
            "limits": .mapping(["cpus": .value, "memory": .value, "pids": .value]),
            "reservations": .mapping([
                "cpus": .value, "devices": .anything, "generic_resources": .anything, "memory": .value,
                "pids": .value,
            ]),
        ]),
        "restart_policy": .mapping(["condition": .value, "delay": .value, "max_attempts": .value, "window": .value]),
        "rollback_config": update, "update_config": update,
    ])

    private static let update = Shape.mapping([
        "delay": .value, "failure_action": .value, "max_failure_ratio": .value, "monitor": .value, "order": .value,
        "parallelism": .value,
    ])

    private static let build = Shape.mapping(
        [
            "additional_contexts": .buildContexts, "args": .pairs, "cache_from": texts, "cache_to": texts,
            "context": .path,
            "dockerfile": .value, "dockerfile_inline": .value, "entitlements": texts,
            "extra_hosts": .list(.value, .hosts),
            "isolation": .value, "labels": .pairs, "network": .value, "no_cache": .value, "no_cache_filter": texts,
            "platforms": texts,
            "privileged": .value, "provenance": .value, "pull": .value, "sbom": .value, "secrets": secrets,
            "shm_size": .value, "ssh": .anything, "tags": texts, "target": .value, "ulimits": .anything,
        ], short: ["context"])
}
