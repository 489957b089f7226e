/// The two uses of templates, which differ in their functions and in a few details.
enum TemplateDialect: Sendable {
    /// A file for `clusterctl template`, as in consul-template. It can read keys and services.
    case file
    /// The argument of `--format`. `\t` and `\n` are escapes in its text, field names may have signs (`.Labels.my-label`), and
    /// lists and objects are printed as JSON.
    case format

    /// The functions that a template can call, by name.
    var functions: [String: TemplateFunction] { self == .file ? Self.fileFunctions : Self.formatFunctions }

    private static let fileFunctions = TemplateFunction.valueFunctions.merging(TemplateFunction.clusterFunctions) { $1 }
    private static let formatFunctions = TemplateFunction.valueFunctions.merging(["json": .json]) { $1 }
}
