import APIClient
import Platform

/// The processes of a project: lines of `NAME: COMMAND`.
struct Procfile: Equatable {
    struct Process: Equatable {
        let name: String
        /// For a shell.
        let command: String
    }

    enum Limits {
        static let bytes = 64 << 10
        static let processes = 50
        static let nameBytes = 30
    }

    private(set) var processes: [Process] = []

    /// - Throws: `Failure` that names the line.
    init(_ bytes: [UInt8]) throws(Failure) {
        let plain = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes[...]
        guard bytes.count <= Limits.bytes, !plain.contains(0), let text = String(validating: plain, as: UTF8.self)
        else {
            throw Failure("Procfile: it must be text in UTF-8, of up to \(Limits.bytes >> 10) KiB")
        }
        let lines = text.split(omittingEmptySubsequences: false) { ["\n", "\r\n", "\r"].contains($0) }
        for (index, line) in lines.map({ String($0).trimmed }).enumerated()
        where !line.isEmpty && !line.hasPrefix(bytes: "#") {
            let (before, after) = line.cut(byte: ":")
            let (name, command) = (String(before).trimmed.lowercased(), String(after ?? "").trimmed)
            guard (1...Limits.nameBytes).contains(name.utf8.count),
                name.utf8.allSatisfy({ $0.isAlphanumeric || "-_".utf8.contains($0) }), !command.isEmpty
            else {
                throw Failure(
                    "Procfile:\(index + 1): a line must be NAME: COMMAND, with letters, digits, '-' and '_' in the name"
                )
            }
            guard !processes.contains(where: { $0.name == name }) else {
                throw Failure("Procfile:\(index + 1): \(name) is named twice")
            }
            guard processes.count < Limits.processes else {
                throw Failure("Procfile: it has more than \(Limits.processes) processes")
            }
            processes.append(Process(name: name, command: command))
        }
    }
}
