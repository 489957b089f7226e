import Model
import Platform

extension DaemonConfiguration {
    /// How much of the output of tasks and of the requests to routes the node keeps.
    static let logFlags: [Flag] = [
        Flag(
            name: "log-days", value: "N",
            help: "Days to retain task logs and the access logs of routes, or 0 (default 14)"
        ) {
            guard let days = Int($1), (0...3_650).contains(days) else {
                throw ConfigurationError("--log-days must be a number from 0 to 3650, not '\($1)'")
            }
            $0.logRetention.days = days
        },
        Flag(name: "log-size", value: "SIZE", help: "Disk space for these logs (default 5 %, at most 5 GB)") {
            guard let bytes = Quantity.bytes($1), bytes >= 1 << 20 else {
                throw ConfigurationError("--log-size must be a size of at least 1M, such as 20G, not '\($1)'")
            }
            $0.logRetention.bytes = bytes
        },
    ]
}
