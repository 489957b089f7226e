import Model
import Platform
import TOML

/// The content of a template's `template.toml`. Its texts still have their `${NAME}`.
struct TemplateSettings {
    /// A name with its text.
    typealias Entry = (name: String, text: String)

    /// A host name for a port of a service.
    struct Domain {
        let service: String
        let port: String
        var host: String
        let path: String
    }

    private static let mostEntries = 1_000

    var variables: [Entry]
    var allowed: [AllowedValues] = []
    /// The content of the project's `.env`.
    var environment: [Entry] = []
    var domains: [Domain] = []
    /// The files to mount, each with its path below `files`.
    var files: [Entry] = []

    init(_ text: String) throws(ComposeError) {
        let document: TOMLValue
        do { document = try TOMLValue(Array(text.utf8), isLenient: true) } catch {
            throw ComposeError(error.message, at: Place(file: AppTemplate.settingsFile, line: error.line))
        }
        variables = Self.entries(of: document["variables"])
        for (name, table) in document["allowed"]?.table ?? [] { allowed.append(try AllowedValues(of: name, table)) }
        let config = document["config"]
        environment = Self.entries(of: config?["env"]) + (config?["env"]?.array ?? []).flatMap(Self.assignments)
        for domain in config?["domains"]?.array ?? [] {
            guard let service = domain["serviceName"]?.text, let port = domain["port"]?.text else {
                throw Self.error("each entry of config.domains needs a serviceName and a port")
            }
            domains.append(
                Domain(service: service, port: port, host: domain["host"]?.text ?? "", path: domain["path"]?.text ?? "")
            )
        }
        // Dokploy ignores entries of other forms too.
        for mount in config?["mounts"]?.array ?? [] {
            guard let path = mount["filePath"]?.text, let content = mount["content"]?.text else { continue }
            let names = path.split(byte: "/").filter { $0 != "." }
            guard !names.isEmpty, !names.contains(".."), !path.utf8.contains(0) else {
                throw Self.error("the filePath '\(path.prefix(80))' names no file in the template's directory")
            }
            files.append((names.joined(separator: "/"), content))
        }
        guard
            [variables.count, allowed.count, environment.count, domains.count, files.count].max() ?? 0
                <= Self.mostEntries
        else {
            throw Self.error("a template can have up to \(Self.mostEntries) entries of each kind")
        }
    }

    static func error(_ message: String) -> ComposeError {
        ComposeError("\(AppTemplate.settingsFile): \(message)", at: nil)
    }

    private static func entries(of table: TOMLValue?) -> [Entry] {
        (table?.table ?? []).compactMap { key, value in value.text.map { (key, unquoted($0)) } }
    }

    /// An element of `config.env` as a list: a table, or a line of a `.env` file.
    private static func assignments(in element: TOMLValue) -> [Entry] {
        guard let line = element.text?.trimmed else { return entries(of: element) }
        guard case (let name, let value?) = line.cut(byte: "="), !name.hasPrefix(bytes: "#") else { return [] }
        let text = String(value).trimmed
        let isQuoted = unquoted(text) != text
        return [(String(name).trimmed, isQuoted ? unquoted(text) : String(text.cut(bytes: " #").before).trimmed)]
    }

    /// Dokploy writes each value to a `.env` file as it is, where quotes around it have no effect.
    private static func unquoted(_ text: String) -> String {
        guard let quote = text.utf8.first, "\"'".utf8.contains(quote), text.utf8.last == quote,
            text.utf8.count(where: { $0 == quote }) == 2
        else { return text }
        return String(decoding: text.utf8.dropFirst().dropLast(), as: UTF8.self)
    }
}
