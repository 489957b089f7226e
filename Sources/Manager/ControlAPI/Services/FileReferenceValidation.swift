import Model
import Platform
import Store

/// Whether a container's secrets and configs are there and can be files in it; in SwarmKit's words.
struct FileReferenceValidation: Sendable {
    private let snapshot: Snapshot

    private enum Limits {
        static let pathBytes = 4_096
        static let componentBytes = 255
        /// The kernel allows 128 KiB for a name with its value (execve(2)).
        static let variableBytes = 127 << 10
    }

    init(_ snapshot: Snapshot) { self.snapshot = snapshot }

    /// - Throws: `Refusal` that names what is wrong.
    func check(_ container: ContainerSpec) throws {
        guard container.files.count <= FileLimits.references else {
            throw ServiceValidation.invalid("a service can have at most \(FileLimits.references) secrets and configs")
        }
        var taken: [[UInt8]: String] = [:]
        for secret in container.secrets ?? [] {
            try check(secret, kind: Secret.kind, secret.secretID, secret.secretName, other: secret.configID, &taken)
        }
        for config in container.configs ?? [] {
            try check(config, kind: Config.kind, config.configID, config.configName, other: config.secretID, &taken)
        }
        try checkThere(Secret.self, container.secrets ?? [])
        try checkThere(Config.self, container.configs ?? [])
    }

    /// Checks one reference, and compares its path with those before.
    private func check(
        _ reference: FileReference, kind: String, _ id: String?, _ name: String?, other: String?,
        _ taken: inout [[UInt8]: String]
    ) throws {
        guard let id, let name, !id.isEmpty, !name.isEmpty, other == nil else {
            throw ServiceValidation.invalid("malformed \(kind) reference")
        }
        if let variable = reference.file?.variable {
            try check(variable: variable, of: reference)
            if let other = taken.updateValue(name, forKey: Array(variable.utf8)) {
                throw ServiceValidation.invalid(
                    "the secrets '\(other)' and '\(name)' are both the variable \(variable)")
            }
            if reference.path == nil { return }
        }
        guard let file = reference.file, let path = reference.path else {
            throw ServiceValidation.invalid("malformed \(kind) reference, no target provided")
        }
        guard Self.isFilePath(path) else {
            throw ServiceValidation.invalid("malformed file \(kind) reference, invalid target file name provided")
        }
        for (what, number) in [("UID", file.uid), ("GID", file.gid)] {
            guard let number, !number.isEmpty else { continue }
            guard let value = UInt32(number), value != .max else {
                throw ServiceValidation.invalid(
                    "malformed file \(kind) reference, \(what) '\(number.prefix(64))' is not a number")
            }
        }
        guard (file.mode ?? 0) <= 0o777 else {
            throw ServiceValidation.invalid(
                "malformed file \(kind) reference, the mode must contain permission bits only, such as 0400")
        }
        if let other = taken.updateValue(name, forKey: Array(path.utf8)) {
            throw ServiceValidation.invalid(
                "\(kind) references '\(other)' and '\(name)' have a conflicting target: '\(file.name)'")
        }
    }

    private func check(variable: String, of reference: FileReference) throws {
        guard let id = reference.secretID else { throw ServiceValidation.invalid("only a secret can be a variable") }
        guard (1...Limits.componentBytes).contains(variable.utf8.count),
            variable.utf8.allSatisfy({ $0.isAlphanumeric || "_.-".utf8.contains($0) })
        else { throw ServiceValidation.invalid("'\(variable.prefix(60))' is not a valid variable name") }
        guard let data = snapshot.get(Secret.self, id)?.spec.data?.bytes else { return }
        guard data.count <= Limits.variableBytes, !data.contains(0), String(validating: data, as: UTF8.self) != nil
        else {
            throw ServiceValidation.invalid(
                "the secret \(reference.name ?? "") can be the variable \(variable) only if it is text in UTF-8, of up to "
                    + "\(Limits.variableBytes >> 10) KiB")
        }
    }

    /// The path of one file below the root, without detours.
    private static func isFilePath(_ path: String) -> Bool {
        guard path.utf8.count <= Limits.pathBytes, !path.utf8.contains(0), let names = path.after(bytes: "/") else {
            return false
        }
        return names.split(byte: "/", omittingEmptySubsequences: false).allSatisfy { part in
            !part.isEmpty && part != "." && part != ".." && part.utf8.count <= Limits.componentBytes
        }
    }

    private func checkThere<Kind>(_ type: FileObject<Kind>.Type, _ references: [FileReference]) throws {
        let absent = references.filter { reference in
            guard let object = reference.id.flatMap({ snapshot.get(type, $0) }) else { return true }
            return object.spec.name != reference.name
        }
        guard !absent.isEmpty else { return }
        throw ServiceValidation.invalid(
            "\(type.kind)\(absent.count == 1 ? "" : "s") not found: "
                + absent.map { $0.name ?? "" }.joined(separator: ", "))
    }
}
