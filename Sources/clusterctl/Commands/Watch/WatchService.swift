/// Runs a command when the instances of a service change.
enum WatchService: WatchCommand {
    static let syntax = describing(
        "service", "the instances of a service or their health change",
        positionals: [.init("SERVICE", "Name of the service in the catalog")],
        options: [
            .value("tag", "TAG", "Only instances with this tag"), .flag("passing", "Only healthy instances"),
        ],
        examples: [
            .init("clusterctl watch service web --passing -- ./update-proxy.sh", "Update the targets of a proxy")
        ])

    static func query(_ arguments: Arguments) throws -> DiscoveryQuery {
        .service(arguments.positionals[0], tag: arguments.value("tag"), isPassing: arguments.flag("passing"))
    }
}
