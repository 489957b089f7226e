/// The keys of a whole file. Source: compose-spec, schema/compose-spec.json.
extension Shape {
    static let project = Shape.mapping([
        "version": .value, "name": .value,
        "include": .list(
            .mapping(["path": .list(.path), "project_directory": .path, "env_file": .list(.path)], short: ["path"])),
        "services": .named(service), "networks": .named(network), "volumes": .named(volume),
        "secrets": .named(file), "configs": .named(file), "models": .anything,
        "x-martlet": .mapping([
            "failure_action": .value, "save_data": .value, "ignore_unsupported": .value, "timeout": .value,
        ]),
    ])

    /// The sections whose names other parts of a file refer to.
    static let sections = ["services", "networks", "volumes", "secrets", "configs"]

    private static let network = Shape.mapping([
        "attachable": .value, "driver": .value, "driver_opts": .named(.value), "enable_ipv4": .value,
        "enable_ipv6": .value, "external": .anything, "internal": .value,
        "ipam": .mapping([
            "config": .list(
                .mapping([
                    "aux_addresses": .named(.value), "gateway": .value, "ip_range": .value, "subnet": .value,
                ]), .pools),
            "driver": .value, "options": .named(.value),
        ]),
        "labels": .pairs, "name": .value,
    ])

    private static let volume = Shape.mapping([
        "driver": .value, "driver_opts": .named(.value), "external": .anything, "labels": .pairs, "name": .value,
    ])

    /// A secret or a config.
    private static let file = Shape.mapping([
        "content": .value, "driver": .value, "driver_opts": .named(.value), "environment": .value,
        "external": .anything, "file": .path, "labels": .pairs, "name": .value, "template_driver": .value,
    ])
}
