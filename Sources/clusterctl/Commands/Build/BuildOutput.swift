import APIClient
import HTTP
import Platform

/// Prints the progress of a build: the output of its steps as it comes, and the image's ID.
enum BuildOutput {
    /// A quiet build cuts its output to the whole lines in this many last bytes, whenever it has twice as many.
    private static let tailBytes = 8 << 10

    /// Returns what the daemon says of the image: `ID`, and `ExposedPorts` with spaces between them.
    ///
    /// - Parameter isQuiet: prints only warnings and the ID, or the end of the output if the build fails.
    /// - Throws: `Failure` with the daemon's error, and the exit status of the command that failed.
    static func print(_ response: HTTPResponse, to console: Console, isQuiet: Bool) async throws -> JSONValue {
        guard isQuiet else { return try await read(response) { console.write($0) } }
        var tail: [UInt8] = []
        do {
            let summary = try await read(response) { text in
                if text.hasPrefix(bytes: "[Warning] ") { return console.write(text) }
                tail += text.utf8
                guard tail.count > 2 * tailBytes else { return }
                let end = tail.suffix(tailBytes)
                tail = Array(end.firstIndex(of: UInt8(ascii: "\n")).map { end[($0 + 1)...] } ?? end)
            }
            console.line(summary["ID"]?.text ?? "")
            return summary
        } catch {
            console.write(tail, to: .error)
            throw error
        }
    }

    private static func read(_ response: HTTPResponse, output: (String) -> Void) async throws -> JSONValue {
        var (lines, summary) = (LineSplitter(), JSONValue?.none)
        for try await piece in response.body {
            for line in lines.feed(piece) {
                if let found = try decode(Array(line), output) { summary = found }
            }
            guard lines.rest.count <= 8 << 20 else {
                throw Failure("the response of the daemon has an unterminated line")
            }
        }
        guard lines.rest.allSatisfy({ $0 <= 32 }) else {
            throw Failure("the connection was lost during the build", isOutcomeUnknown: true)
        }
        guard let summary else { throw Failure("the build ended without an image", isOutcomeUnknown: true) }
        return summary
    }

    private static func decode(_ line: [UInt8], _ output: (String) -> Void) throws -> JSONValue? {
        guard line.contains(where: { $0 > 32 }) else { return nil }
        guard let message = try? HTTPJSON.decode(JSONValue.self, from: line) else {
            throw Failure("unexpected response from the daemon: \(String(decoding: line.prefix(200), as: UTF8.self))")
        }
        if let error = message["error"]?.text {
            let code = message["errorDetail"]?["code"]?.integer.flatMap { Int32(exactly: $0) } ?? 1
            throw Failure(error, exitStatus: code == 0 ? 1 : code)
        }
        if let text = message["stream"]?.text {
            let lines = text.split(byte: "\n", omittingEmptySubsequences: false)
            output(lines.map { Terminal.harmless(String($0)) }.joined(separator: "\n"))
        }
        return message["aux"]?["ID"] == nil ? nil : message["aux"]
    }
}
