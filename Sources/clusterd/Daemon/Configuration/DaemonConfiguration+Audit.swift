import DockerAPI
import Engine
import Platform

extension DaemonConfiguration {
    /// Who changed what, and where that is written down.
    static let auditFlags: [Flag] = [
        Flag(
            name: "audit-log", value: "FILE|off",
            help: "Log of changes made through the API: who changed what, and when (default DATA-DIR/audit.log)"
        ) { $0.auditLog = $1 == "off" ? .off : .file(try absolute($1, "audit-log")) },
        Flag(name: "audit-discovery", value: nil, help: "Also log changes made through the Consul HTTP API") {
            configuration, _ in configuration.auditsDiscovery = true
        },
        Flag(
            name: "audit-log-driver", value: "DRIVER",
            help:
                "Also send the audit log to a log server, with one of the log drivers of containers: syslog, journald, gelf or fluentd"
        ) { $0.auditLogDriver = $1 },
        Flag(
            name: "audit-log-opt", value: "KEY=VALUE",
            help: "Option of --audit-log-driver, such as syslog-address=tcp+tls://logs.example:6514. May be repeated"
        ) {
            let (key, value) = $1.cut(byte: "=")
            guard let value, !key.isEmpty else {
                throw ConfigurationError("--audit-log-opt must be KEY=VALUE, not '\($1)'")
            }
            $0.auditLogOptions[String(key)] = String(value)
        },
    ]

    /// The server that the audit log is sent to; nil for none.
    func auditLogServer() throws(ConfigurationError) -> ProgramLog? {
        guard let auditLogDriver else {
            guard auditLogOptions.isEmpty else { throw ConfigurationError("--audit-log-opt needs --audit-log-driver") }
            return nil
        }
        guard auditLogPath != nil else {
            throw ConfigurationError("--audit-log-driver cannot be combined with --audit-log off: it sends that file")
        }
        do {
            let settings = try LogSettings(driver: auditLogDriver, options: auditLogOptions)
            return try ProgramLog(settings, program: "clusterd-audit", host: name ?? HostFacts.current.hostname)
        } catch {
            throw ConfigurationError("--audit-log-driver \(auditLogDriver): \(error)")
        }
    }
}
