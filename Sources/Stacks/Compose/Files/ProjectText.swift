import Platform
import YAML

/// Operations on the text of a merged project, as the managers keep it.
public enum ProjectText {
    /// Copies services from another project, with the networks, volumes, secrets and configs that the text lacks.
    ///
    /// Dependencies on services that neither has are dropped. The text stays as it is if one of the two is not valid YAML.
    public static func adding(_ services: [String], from other: String, to text: String) -> String {
        guard var root = setting(text), let source = setting(other) else { return text }
        for section in Shape.sections {
            for (key, entry) in source[section]?.fields?.entries ?? []
            where root[section]?.fields?[key] == nil && (section != "services" || services.contains(key)) {
                root.edit(section, creating: true) { $0.set(key, entry) }
            }
        }
        let known = Set(root["services"]?.fields?.keys ?? [])
        root.edit("services") { all in
            for key in services { all.edit(key) { $0.keep("depends_on", named: known.contains) } }
        }
        return YAMLWriter.text(of: root, escapesDollars: false)
    }

    private static func setting(_ text: String) -> Setting? {
        (try? YAMLDocument.all(in: Array(text.utf8)))?.first.map { Setting(unread: $0.root, in: "source") }
    }
}
