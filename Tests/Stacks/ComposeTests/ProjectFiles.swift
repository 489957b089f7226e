import Compose

/// Files and variables of a test, in the folder `/work`.
struct ProjectFiles {
    var files: [String: String]
    var variables: [String: String] = [:]

    init(_ files: [String: String], variables: [String: String] = [:]) {
        self.files = files
        self.variables = variables
    }

    var sources: ProjectSources {
        ProjectSources(folder: "/work") {
            variables[$0]
        } read: { path, _ in
            files[path.hasPrefix("/work/") ? String(path.dropFirst(6)) : path].map { Array($0.utf8) }
        }
    }

    func project(_ names: [String] = ["compose.yaml"], profiles: [String] = []) throws(ComposeError) -> Project {
        var request = Project.Request(files: names, name: "shop")
        request.profiles = profiles
        return try Project(request, from: sources)
    }

    func stack(_ names: [String] = ["compose.yaml"], profiles: [String] = []) throws(ComposeError) -> Stack {
        try Stack("shop", of: try project(names, profiles: profiles), from: sources)
    }

    /// What is wrong with the project, as users read it; empty if nothing is.
    func problem(_ names: [String] = ["compose.yaml"], profiles: [String] = []) -> String {
        do {
            _ = try stack(names, profiles: profiles)
            return ""
        } catch { return "\(error)" }
    }
}

extension Stack {
    /// A service by its name in the file.
    subscript(key: String) -> StackService? { services.first { $0.key == key } }
}
