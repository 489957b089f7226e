import Platform

/// The language of a project without a Dockerfile, and the reasons for that choice.
struct Detection {
    let language: Language
    /// Sentences for the user.
    private(set) var reasons: [String]

    /// Nil if the project has no file by which a language is known.
    init?(_ project: ProjectTree) {
        var found = Language.allCases.flatMap { language in
            language.marks.filter(project.has).map { (language: language, file: $0) }
        }
        let skipsFirst = found.count > 1 && found[0].file == "pyproject.toml" && !Self.isPythonProgram(project)
        if skipsFirst { found.removeFirst() }
        guard let first = found.first else { return nil }
        language = first.language
        reasons = ["Detected \(language.rawValue), because the project has \(first.file)"]
        if skipsFirst, language != .python {
            reasons.append("pyproject.toml does not count, because it has no dependencies and describes no package")
        }
        if let other = found.first(where: { ![first.language, .files].contains($0.language) }) {
            reasons.append(
                "It also has \(other.file), but \(language.rawValue) comes before \(other.language.rawValue)")
        }
    }

    /// False if `pyproject.toml` only configures tools, such as a linter.
    private static func isPythonProgram(_ project: ProjectTree) -> Bool {
        project.mentions(["[build-system]", "[tool.poetry", "[project.scripts]"], in: "pyproject.toml")
            || project.value(of: "dependencies", in: "pyproject.toml") ?? "[]" != "[]"
            || project.has("setup.py") || project.mentions(["python"], in: "Procfile")
    }
}
