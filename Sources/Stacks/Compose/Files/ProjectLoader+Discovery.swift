import Platform

/// Finds the Compose files when the user names none. Source: compose-go, cli/options.go.
extension ProjectLoader {
    /// In order of preference.
    private static let fileNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
    private static let overrideNames = [
        "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml",
    ]

    /// The files in `COMPOSE_FILE`, or else the Compose file of the current folder and its override file.
    mutating func defaultFiles(in scope: Scope) throws(ComposeError) -> [String] {
        let variable = lookUp(in: scope)
        let separator = variable("COMPOSE_PATH_SEPARATOR").flatMap { $0.isEmpty ? nil : $0 } ?? ":"
        let listed = (variable("COMPOSE_FILE") ?? "").split(separator: separator).map(String.init)
        guard listed.isEmpty else { return listed }
        guard let file = try first(of: Self.fileNames) else {
            throw ComposeError(
                "there is no compose.yaml in this directory. Use --compose-file to name the file", at: nil)
        }
        guard let override = try first(of: Self.overrideNames) else { return [file] }
        return [file, override]
    }

    /// The paths with the staging file of a directory at their end, if it exists and they lack it.
    mutating func addingStagingFile(in directory: String, to paths: [String]) throws(ComposeError) -> [String] {
        stagingFile = try first(of: Project.stagingFiles, in: directory).map { "\(directory)/\($0)" }
        return paths + [stagingFile].compactMap(\.self).filter { !paths.contains($0) }
    }

    private mutating func first(of names: [String], in directory: String? = nil) throws(ComposeError) -> String? {
        var found: [String] = []
        for name in names
        where try sources.find("\(directory ?? sources.folder)/\(name)", limit: Limits.bytes, at: nil) != nil {
            found.append(name)
        }
        for other in found.dropFirst() {
            notices.append(Notice("\(other) is ignored, because there is a \(found[0]) too", at: nil))
        }
        return found.first
    }
}
