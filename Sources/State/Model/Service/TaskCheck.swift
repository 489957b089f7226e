import Platform

/// A readiness check or a leader check, which the task's node repeats while the container runs.
public struct TaskCheck: Codable, Sendable, Equatable {
    /// What one attempt does.
    public enum Probe: Codable, Sendable, Equatable {
        /// Passes if a GET request returns a status from 200 to 299.
        case http(port: UInt16, path: String)
        /// Passes if the port accepts a connection.
        case tcp(port: UInt16)
        /// Passes if the command exits with status 0.
        case command(arguments: [String])
    }

    public var probe: Probe
    /// Nanoseconds between two attempts.
    public var interval: Int64 = 1_000_000_000
    /// Nanoseconds after which an attempt counts as failed.
    public var timeout: Int64 = 3_000_000_000
    /// The number of consecutive failed attempts after which the check fails.
    public var retries = 3

    public init(_ probe: Probe) { self.probe = probe }

    enum CodingKeys: String, CodingKey {
        case probe = "Probe"
        case interval = "Interval"
        case timeout = "Timeout"
        case retries = "Retries"
    }
}

extension TaskCheck.Probe {
    /// Parses `http:PORT/PATH`, `tcp:PORT` or `cmd:COMMAND`.
    init?(_ text: String) {
        if let command = text.after(bytes: "cmd:") {
            guard let arguments = Self.arguments(of: String(command)) else { return nil }
            self = .command(arguments: arguments)
        } else if let rest = text.after(bytes: "tcp:") {
            guard let port = UInt16(rest), port > 0 else { return nil }
            self = .tcp(port: port)
        } else if let rest = text.after(bytes: "http:") {
            let (number, path) = rest.cut(byte: "/")
            guard let port = UInt16(number), port > 0, rest.utf8.allSatisfy({ (33...126).contains($0) }) else {
                return nil
            }
            self = .http(port: port, path: "/" + String(path ?? ""))
        } else {
            return nil
        }
    }

    /// The arguments of a command that is a JSON array, or else a line for the shell. Nil if it is empty.
    static func arguments(of command: String) -> [String]? {
        guard !command.words.isEmpty, !command.utf8.contains(0) else { return nil }
        guard let arguments = try? JSON.decode([String].self, from: Array(command.utf8)) else {
            return ["/bin/sh", "-c", command]
        }
        return arguments.isEmpty ? nil : arguments
    }
}
