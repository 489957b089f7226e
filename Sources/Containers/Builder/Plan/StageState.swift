import Engine
import Images
import Platform

/// A stage after some of its instructions: its files, and the configuration of an image of it.
struct StageState {
    static let defaultShell = ["/bin/sh", "-c"]

    var files: BuildGraph.Files
    var image: ImageConfiguration
    /// For each entry that was added to the image's history, the step that made its layer.
    var historySteps: [Int?] = []
    /// `NAME=value` of each `ARG` that has a value and that no later `ENV` has replaced.
    var arguments: [String] = []
    /// Whether `CMD` stands in this stage.
    var hasOwnCommand = false
    /// Its instructions so far, as places in the planner's list.
    var instructions: [Int] = []

    var execution: ImageConfiguration.Execution {
        get { image.execution ?? .init() }
        set { image.execution = newValue }
    }

    var workingDirectory: String {
        let path = execution.workingDirectory ?? ""
        return path.isEmpty ? "/" : path
    }

    var user: String { execution.user.flatMap { $0.isEmpty ? nil : $0 } ?? "0" }
    var shell: [String] { execution.shell.flatMap { $0.isEmpty ? nil : $0 } ?? Self.defaultShell }

    /// The environment of `RUN`. Of an `ARG` and an `ENV` with one name, the later one counts.
    var environment: [String] { ProcessEnvironment.merged((execution.environment ?? []) + arguments) }

    /// The value of a variable in an instruction.
    func value(_ name: String) -> String? {
        let settings = [ProcessEnvironment.defaultPath] + (execution.environment ?? []) + arguments
        return settings.last { $0.hasPrefix(bytes: name + "=") }?.after(bytes: name + "=").map(String.init)
    }

    mutating func setArgument(_ name: String, _ value: String) {
        arguments = ProcessEnvironment.merged(arguments + ["\(name)=\(value)"])
    }

    mutating func setVariable(_ name: String, _ value: String) {
        arguments.removeAll { $0.hasPrefix(bytes: name + "=") }
        execution.environment = ProcessEnvironment.merged((execution.environment ?? []) + ["\(name)=\(value)"])
    }

    /// An absolute path without `.` and `..`; a slash at the end stays.
    func absolute(_ path: String) -> String {
        let whole = path.hasPrefix("/") ? path : "\(workingDirectory)/\(path)"
        let parts = whole.split(byte: "/", omittingEmptySubsequences: true)
        var clean: [Substring] = []
        for part in parts where part != "." { if part == ".." { _ = clean.popLast() } else { clean.append(part) } }
        let isDirectory = path.hasSuffix("/") || parts.last == "." || parts.last == ".." || path.isEmpty
        return "/" + clean.joined(separator: "/") + (isDirectory && !clean.isEmpty ? "/" : "")
    }
}
