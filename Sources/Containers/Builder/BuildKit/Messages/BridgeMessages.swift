import GRPC

/// `moby.buildkit.v1.frontend.LLBBridge/Solve`: requests one build among those of a `Control/Solve`.
///
/// Source: moby/buildkit, frontend/gateway/pb/gateway.proto.
struct BridgeSolveRequest: Equatable {
    var frontend = ""
    var options: [String: String] = [:]
    /// A graph of BuildKit's own.
    var hasDefinition = false
    /// Where the files are that the graph reads, if it does nothing else.
    var address: String?
    /// Results of other builds, by the names that options have for them.
    var inputs: [String: String] = [:]

    init(_ message: [UInt8]) throws(ProtobufReader.Malformed) {
        var reader = ProtobufReader(message)
        while let field = try reader.next() {
            switch field.number {
            case 1:
                hasDefinition = true
                address = try SourceDefinition.address(in: try field.message())
            case 13:
                let (key, value) = try field.entry("") { field throws(ProtobufReader.Malformed) in
                    try BuildResult.name(in: field.message())
                }
                inputs[key] = value
            case 2: frontend = try field.text()
            case 3:
                let (key, value) = try field.textEntry()
                options[key] = value
            default: break
            }
        }
    }

    /// The answer, which names the result for `Return`.
    static func answer(_ result: String) -> [UInt8] {
        ProtobufWriter.message { answer in
            answer.message(3) { answer in
                answer.message(3) { reference in
                    reference.text(1, result)
                    reference.message(2, BuildResult.definition(of: result))
                }
            }
        }
    }
}

/// `LLBBridge/Return`: the result that the client wants of its builds.
enum BridgeReturn: Equatable {
    /// The result that is to be put out; nil if none is.
    case result(String?)
    case failure(GRPCStatus)

    init(_ message: [UInt8]) throws(ProtobufReader.Malformed) {
        var (reader, results) = (ProtobufReader(message), [String]())
        self = .result(nil)
        while let field = try reader.next() {
            if field.number == 1 { results = try Self.results(try field.message()) }
            if field.number == 2 {
                self = .failure(try GRPCStatus(try field.message()))
                return
            }
        }
        self = .result(results.first { !$0.isEmpty })
    }

    /// The names in `Result`: one, or one for each platform.
    private static func results(_ message: ProtobufReader) throws(ProtobufReader.Malformed) -> [String] {
        var (reader, names) = (message, [String]())
        while let field = try reader.next() {
            switch field.number {
            case 1: names.append(try field.text())
            case 3: names.append(try name(field.message()))
            case 4:
                var map = try field.message()
                while let entry = try map.next() {
                    guard entry.number == 1 else { continue }
                    names.append(
                        try entry.entry("") { field throws(ProtobufReader.Malformed) in try name(field.message()) }
                            .value)
                }
            default: break
            }
        }
        return names
    }

    /// Of `Ref`.
    private static func name(_ message: ProtobufReader) throws(ProtobufReader.Malformed) -> String {
        var (reader, name) = (message, "")
        while let field = try reader.next() { if field.number == 1 { name = try field.text() } }
        return name
    }
}
