import GRPC
import Platform

/// An LLB definition that names the result of a build. Clients pass it to builds that use that result.
///
/// Source: moby/buildkit, solver/pb/ops.proto.
enum BuildResult {
    private static let scheme = "martlet-build://"

    /// A `Definition` with one source, and its end.
    static func definition(of name: String) -> [UInt8] {
        let source = ProtobufWriter.message { operation in operation.message(3) { $0.text(1, scheme + name) } }
        let end = ProtobufWriter.message { operation in operation.message(1) { $0.text(1, digest(source)) } }
        return ProtobufWriter.message { definition in
            definition.message(1, source)
            definition.message(1, end)
            // Clients take one without it for none at all.
            for operation in [source, end] {
                definition.message(2) { entry in
                    entry.text(1, digest(operation))
                    entry.message(2) { _ in }
                }
            }
        }
    }

    private static func digest(_ operation: [UInt8]) -> String { "sha256:" + Digest.hex(Digest.sha256(operation)) }

    /// The name in such a definition; in another one, where its source is.
    static func name(in definition: ProtobufReader) throws(ProtobufReader.Malformed) -> String {
        var (reader, name) = (definition, "")
        while let field = try reader.next() {
            guard field.number == 1 else { continue }
            var operation = try field.message()
            while let field = try operation.next() {
                guard field.number == 3 else { continue }
                var source = try field.message()
                while let field = try source.next() { if field.number == 1 { name = try field.text() } }
            }
        }
        return name.after(bytes: scheme).map(String.init) ?? name
    }
}
