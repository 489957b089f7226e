import FoundationEssentials
import Platform

extension TemplateFolder {
    /// Calls `body` with the templates that come with Martlet. The build embeds them from `deploy/templates`.
    ///
    /// - Parameter directory: a new path for their files, which is removed afterwards.
    static func withBuiltIn<Value>(in directory: String, _ body: (TemplateFolder) throws -> Value) throws -> Value {
        try Files.createDirectories(directory)
        defer { try? Files.remove(directory) }
        for file in EmbeddedTemplates.files {
            try Files.createDirectories(Files.parent(of: "\(directory)/\(file.path)"))
            try Files.write("\(directory)/\(file.path)", Array(Data(base64Encoded: file.plain) ?? Data()))
        }
        return try body(TemplateFolder(at: directory, isBuiltIn: true))
    }
}
