import APIClient
import HTTP
import Platform

/// Prints keys in the format of `consul kv export`.
enum KeyValueExport: Command {
    /// Bytes that are collected before they are written.
    private static let pieceBytes = 256 << 10

    static let syntax = Syntax(
        path: ["kv", "export"], summary: "Print keys with their values as JSON, for 'kv import'",
        positionals: [.init("PREFIX", "Export only keys that begin with it", .optional)],
        options: KeyValueStore.consistency,
        notes: ["The format is that of 'consul kv export'. The export is a consistent snapshot."],
        examples: [.init("clusterctl kv export shop/ >shop.json", "Save all keys that begin with shop/")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let prefix = arguments.positionals.first ?? ""
        let response = try await session.engine.open(
            .get, ["kv", String(prefix.after(bytes: "/") ?? prefix[...])],
            query: [("recurse", nil)] + KeyValueStore.consistency(arguments), api: KeyValueStore.api, accepting: [404])
        guard response.status != .notFound else { return session.console.line("[]") }
        var (elements, count, text) = (JSONElements(limit: ExportedKey.Limits.entry), 0, "[")
        // On a terminal the keys themselves show how far it is.
        let progress = session.console.width == nil ? session.console.progress() : nil
        defer { progress?.clear() }
        for try await piece in response.body {
            for element in try elements.take(piece) {
                text += (count == 0 ? "\n" : ",\n") + (try ExportedKey(stored: element.bytes)).text
                count += 1
                if count.isMultiple(of: 10_000) { progress?.show(["exported \(count) keys"]) }
                if text.utf8.count > pieceBytes {
                    session.console.write(text)
                    text = ""
                }
            }
        }
        do { try elements.finish() } catch {
            throw Failure("the connection ended after \(count) keys: the output is not complete")
        }
        session.console.line(text + "\n]")
    }
}
