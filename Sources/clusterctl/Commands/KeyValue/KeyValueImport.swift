import APIClient
import HTTP
import Platform

/// Sets keys from a file of `consul kv export`.
enum KeyValueImport: Command {
    private enum Limits {
        /// Most operations in a transaction.
        static let operations = 128
        static let body = 900 << 10
    }

    static let syntax = Syntax(
        path: ["kv", "import"], summary: "Set keys from the output of 'kv export'",
        positionals: [.init("FILE", "File, or - for standard input (default -)", .optional)],
        options: [.value("prefix", "PREFIX", "Prefix to add to each key")],
        notes: [
            "Files of 'consul kv export' work, too. The whole file is checked before the first key is set. Keys that are not in "
                + "the file stay as they are. Many keys are set in several steps: if one fails, run the command again."
        ],
        examples: [.init("clusterctl kv import shop.json --prefix copy/", "Set shop/a of the file as copy/shop/a")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let source = try ExportFile(path: arguments.positionals.first ?? "-")
        let prefix = arguments.value("prefix") ?? ""
        let total = try await source.read(prefix: prefix) { _, _ in }
        let progress = session.console.progress()
        defer { progress?.clear() }
        var (batch, done) = (Batch(), 0)
        _ = try await source.read(prefix: prefix) { key, line in
            if !batch.holds(key) {
                done += try await batch.send(session.engine)
                progress?.show(["imported \(done) of \(total) keys"])
                batch = Batch()
            }
            batch.add(key, from: "\(source.path), line \(line)")
        }
        done += try await batch.send(session.engine)
        progress?.clear()
        session.console.line("\(done) keys imported")
    }

    /// Keys that are set in one transaction.
    struct Batch {
        private var operations: [String] = []
        /// Where each key comes from, for errors.
        private var origins: [String] = []
        private var bytes = 0

        func holds(_ key: ExportedKey) -> Bool {
            operations.count < Limits.operations && bytes + key.operation.utf8.count < Limits.body
        }

        mutating func add(_ key: ExportedKey, from origin: String) {
            operations.append(key.operation)
            origins.append(origin)
            bytes += key.operation.utf8.count + 1
        }

        /// - Returns: how many keys were set.
        func send(_ engine: EngineClient) async throws -> Int {
            guard !operations.isEmpty else { return 0 }
            let response = try await engine.open(
                .put, ["txn"], headers: ["Content-Type": "application/json"],
                body: HTTPBody("[" + operations.joined(separator: ",") + "]"), api: KeyValueStore.api, accepting: [409])
            let answer = try await response.decode(JSONValue.self)
            guard let error = answer["Errors"]?.array?.first else { return operations.count }
            let index = Int(error["OpIndex"]?.integer ?? 0)
            let origin = origins.indices.contains(index) ? "\(origins[index]): " : ""
            throw Failure("\(origin)\(Terminal.harmless(error["What"]?.text ?? "the key was not set"))")
        }
    }
}
