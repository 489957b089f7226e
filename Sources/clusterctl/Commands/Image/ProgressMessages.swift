import APIClient
import HTTP
import Platform

/// The lines of JSON in which the daemon tells of long work: `{"stream":"..."}`, `{"status":"..."}`, `{"error":"..."}`.
struct ProgressMessages {
    /// Bytes of one line at most.
    static let lineLimit = 1 << 20

    private var lines = LineSplitter()

    /// The lines to print for the next piece of the answer.
    ///
    /// - Throws: `Failure` with the daemon's error, or for a line that never ends.
    mutating func feed(_ piece: [UInt8]) throws(Failure) -> [String] { try messages(piece).flatMap(Self.texts) }

    /// The objects that are complete with the next piece.
    ///
    /// - Throws: as `feed`.
    mutating func messages(_ piece: [UInt8]) throws(Failure) -> [JSONValue] {
        var messages: [JSONValue] = []
        for line in lines.feed(piece) where line.contains(where: { $0 > 32 }) {
            messages.append(try Self.message(Array(line)))
        }
        guard lines.rest.count <= Self.lineLimit else {
            throw Failure("the response of the daemon has a line of more than \(Self.lineLimit) bytes")
        }
        return messages
    }

    /// The last line, if no newline ended it.
    mutating func finish() throws(Failure) -> [String] {
        let last = lines.takeRest()
        return last.contains { $0 > 32 } ? Self.texts(try Self.message(last)) : []
    }

    static func print(_ response: HTTPResponse, to console: Console) async throws {
        var messages = ProgressMessages()
        for try await piece in response.body {
            for text in try messages.feed(piece) { console.line(text) }
        }
        for text in try messages.finish() { console.line(text) }
    }

    private static func message(_ line: [UInt8]) throws(Failure) -> JSONValue {
        guard let message = try? HTTPJSON.decode(JSONValue.self, from: line) else {
            throw Failure("unexpected response from the daemon: \(String(decoding: line.prefix(200), as: UTF8.self))")
        }
        if let error = message["errorDetail"]?["message"]?.text ?? message["error"]?.text { throw Failure(error) }
        return message
    }

    private static func texts(_ message: JSONValue) -> [String] {
        let text = message["stream"]?.text ?? message["status"]?.text ?? ""
        return text.split(byte: "\n").map { Terminal.harmless(String($0)) }.filter { !$0.isEmpty }
    }
}
