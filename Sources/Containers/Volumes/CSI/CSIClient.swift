import GRPC
import Platform

/// Calls a plugin on its socket. Source: the specification of the Container Storage Interface 1.x, `csi.proto`.
struct CSIClient: Sendable {
    /// A call that has failed, or whose outcome is not known.
    struct Failure: Error, CustomStringConvertible {
        let description: String
        /// Whether the specification forbids the same call after this error.
        let isFinal: Bool
    }

    /// The fields of an answer, by their numbers.
    struct Message {
        private var fields: [Int: [ProtobufReader.Field]] = [:]

        init(_ reader: ProtobufReader) throws {
            var reader = reader
            while let field = try reader.next() { fields[field.number, default: []].append(field) }
        }

        func text(_ number: Int) throws -> String { try fields[number]?.last?.text() ?? "" }
        func integer(_ number: Int) throws -> Int64 { try fields[number]?.last?.signed() ?? 0 }
        func messages(_ number: Int) throws -> [Message] {
            try (fields[number] ?? []).map { try Message(try $0.message()) }
        }

        func map(_ number: Int) throws -> [String: String] {
            Dictionary(try (fields[number] ?? []).map { try $0.textEntry() }.map { ($0.key, $0.value) }) { $1 }
        }

        /// The types in a list of capabilities, of those that have the member with this number.
        func capabilities(_ kind: Int = 1) throws -> Set<Int64> {
            Set(try messages(1).flatMap { try $0.messages(kind) }.map { try $0.integer(1) })
        }
    }

    /// INVALID_ARGUMENT, ALREADY_EXISTS, OUT_OF_RANGE and UNIMPLEMENTED.
    private static let finalCodes = [3, 6, 11, 12]
    /// A cloud takes minutes to attach a disk. The call is then repeated.
    private static let callLimit: Duration = .seconds(120)
    /// Answers become part of the cluster's state.
    private static let answerBytes = 32 << 10

    let socket: String
    let loop: EventLoop

    /// - Parameter method: such as `Node/NodeGetInfo`.
    @discardableResult
    func call(_ method: String, _ write: (inout ProtobufWriter) -> Void = { _ in }) async throws -> Message {
        let request = ProtobufWriter.message(write)
        do {
            let answer = try await withTimeLimit(Self.callLimit, on: loop.time) {
                let connection = HTTP2Connection(
                    try await SocketStream.connect(to: .unix(socket), loop: loop), as: .client)
                async let _: Void = connection.run()
                return try await GRPCClient(connection).call("/csi.v1.\(method)", request)
            }
            guard answer.count <= Self.answerBytes else {
                throw ProtobufReader.Malformed(description: "the response is too long")
            }
            return try Message(ProtobufReader(answer))
        } catch {
            try Task.checkCancellation()
            throw Failure(
                description: "\(method.cut(byte: "/").after ?? ""): \("\(error)".prefix(400))",
                isFinal: (error as? GRPCStatus).map { Self.finalCodes.contains($0.code.number) } ?? false)
        }
    }
}
