import GRPC

/// `moby.buildkit.v1.Control/Solve`: requests builds.
///
/// Source: moby/buildkit, api/services/control/control.proto.
struct SolveRequest: Equatable {
    /// The destination of a build's result.
    struct Output: Equatable {
        var type = ""
        var attributes: [String: String] = [:]
    }

    /// Names the build in other calls.
    var build = ""
    var session = ""
    /// None for a build whose client asks for it by `LLBBridge`.
    var frontend = ""
    var options: [String: String] = [:]
    var outputs: [Output] = []
    /// What the client allows Dockerfiles besides the usual: `network.host`.
    var entitlements: [String] = []
    /// Kinds of caches that are to be written.
    var cacheExports: [String] = []
    /// The caches to read.
    var cacheImports: [Output] = []
    /// A graph of BuildKit's own.
    var hasDefinition = false

    init() {}

    init(_ message: [UInt8]) throws(ProtobufReader.Malformed) {
        var (reader, former) = (ProtobufReader(message), Output())
        while let field = try reader.next() {
            switch field.number {
            case 1: build = try field.text()
            case 2: hasDefinition = true
            // Clients of newer versions say it once more in 13.
            case 3: former.type = try field.text()
            case 4:
                let (key, value) = try field.textEntry()
                former.attributes[key] = value
            case 5: session = try field.text()
            case 6: frontend = try field.text()
            case 7:
                let (key, value) = try field.textEntry()
                options[key] = value
            case 8:
                cacheExports = try Self.caches(4, in: try field.message()).map(\.type)
                cacheImports = try Self.caches(5, in: try field.message())
            case 9: entitlements.append(try field.text())
            case 13: outputs.append(try Self.output(try field.message()))
            default: break
            }
        }
        if outputs.isEmpty, !former.type.isEmpty { outputs = [former] }
    }

    private static func output(_ message: ProtobufReader) throws(ProtobufReader.Malformed) -> Output {
        var (reader, output) = (message, Output())
        while let field = try reader.next() {
            if field.number == 1 { output.type = try field.text() }
            if field.number == 2 {
                let (key, value) = try field.textEntry()
                output.attributes[key] = value
            }
        }
        return output
    }

    private static func caches(_ number: Int, in message: ProtobufReader) throws(ProtobufReader.Malformed) -> [Output] {
        var (reader, caches) = (message, [Output]())
        while let field = try reader.next() {
            if field.number == number { caches.append(try output(field.message())) }
        }
        return caches
    }
}
