import DockerAPI

/// The options for health checks, of services and of containers.
enum HealthArguments {
    static let options: [Syntax.Option] = [
        .value("health-cmd", "COMMAND", "Command that checks the health of a container, run by its shell"),
        .value("health-interval", "DURATION", "Time between two health checks (default 30s)"),
        .value("health-timeout", "DURATION", "Time that a health check may take (default 30s)"),
        .value("health-retries", "N", "Failures in a row that make a container unhealthy (default 3)"),
        .value("health-start-period", "DURATION", "Start period in which failures do not count (default 0s)"),
        .value("health-start-interval", "DURATION", "Time between health checks in the start period (default 5s)"),
        .flag("no-healthcheck", "Disable the health check, even if the image defines one"),
    ]
    static let names = Set(options.map(\.name))

    /// The health check of the command line, over the former settings; nil if there is none.
    static func parse(_ arguments: Arguments, previous: HealthCheck? = nil) throws(UsageError) -> HealthCheck? {
        let wanted = HealthCheck(
            test: arguments.value("health-cmd").map { ["CMD-SHELL", $0] },
            interval: try arguments.nanoseconds("health-interval"),
            timeout: try arguments.nanoseconds("health-timeout"),
            startPeriod: try arguments.nanoseconds("health-start-period"),
            startInterval: try arguments.nanoseconds("health-start-interval"),
            retries: try arguments.integer("health-retries", in: 0...1_000_000))
        if arguments.flag("no-healthcheck") {
            guard wanted == HealthCheck() else {
                throw arguments.usage("--no-healthcheck and --health-* options cannot be used together")
            }
            return HealthCheck.none
        }
        guard wanted != HealthCheck() else { return previous }
        // Other options bring back a check that was turned off.
        return wanted.completed(by: previous == HealthCheck.none ? nil : previous)
    }
}
