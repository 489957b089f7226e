import GRPC
import Platform

/// Reads the URL from an LLB definition of a git or HTTP source, in the form that `docker build` takes:
/// `https://git.example/app.git#main`.
///
/// Source: moby/buildkit, solver/pb/ops.proto and client/llb/source.go.
enum SourceDefinition {
    private enum Attribute { static let gitURL = "git.fullurl" }

    /// Nil for a definition of something else.
    static func address(in definition: ProtobufReader) throws(ProtobufReader.Malformed) -> String? {
        var (reader, found) = (definition, [String]())
        while let field = try reader.next() {
            guard field.number == 1 else { continue }
            var operation = try field.message()
            while let field = try operation.next() {
                if field.number == 3 { found.append(try address(ofSource: try field.message())) }
            }
        }
        guard found.count == 1, let address = found.first,
            CopySourceKind.isRepository(address) || CopySourceKind.isURL(address)
        else { return nil }
        return address
    }

    private static func address(ofSource message: ProtobufReader) throws(ProtobufReader.Malformed) -> String {
        var (reader, name, repository) = (message, "", String?.none)
        while let field = try reader.next() {
            if field.number == 1 { name = try field.text() }
            if field.number == 2 {
                let (key, value) = try field.textEntry()
                if key == Attribute.gitURL { repository = value }
            }
        }
        guard let repository else { return name }
        // The name has the branch and the directory.
        return name.cut(byte: "#").after.map { "\(repository)#\($0)" } ?? repository
    }
}
