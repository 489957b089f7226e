import APIClient
package import Compose
package import Model
import Platform

/// The files of a Compose project that come from a template or from a browser. As with a commit, the project can read nothing else.
package struct ProjectBundle {
    package enum Limits {
        package static let bytes = 16 << 20
        static let files = 2_000
    }

    /// The content of the files, by their relative paths. A path that ends with a slash is an empty folder.
    private let files: [String: [UInt8]]
    private var origins: [Place: Place] = [:]

    /// The files of a template. Messages name the lines of the template.
    package init(_ project: TemplateProject) {
        self.init(texts: project.files)
        origins = project.origins
    }

    package init(texts: [String: String]) { files = texts.mapValues { Array($0.utf8) } }

    /// Reads a JSON object of paths and their content in Base64.
    package init(json: [UInt8]) throws {
        guard let decoded = try? JSON.decode([String: Base64Bytes].self, from: json) else {
            throw Failure("a bundle must be a JSON object of paths and their content in Base64")
        }
        guard PushedProject.composeFiles.contains(where: decoded.keys.contains) else {
            throw Failure("the project has no compose.yaml and no docker-compose.yml in its root directory")
        }
        files = decoded.mapValues(\.bytes)
    }

    /// Writes the files below a folder. Only their owner can read `.env` and the files of `secrets`.
    package func write(to folder: String) throws {
        guard files.count <= Limits.files else { throw Failure("a project can have up to \(Limits.files) files") }
        for (path, bytes) in files.sorted(by: { $0.key < $1.key }) {
            guard !path.split(byte: "/").contains(".."), !path.utf8.contains(0) else {
                throw Failure("the path '\(path.prefix(80))' leads out of the project")
            }
            let isFolder = path.hasSuffix("/")
            let isPrivate = path == ".env" || path.hasPrefix(bytes: "secrets/")
            do {
                try Files.createDirectories(isFolder ? "\(folder)/\(path)" : Files.parent(of: "\(folder)/\(path)"))
                if isFolder { continue }
                try Files.write(
                    "\(folder)/\(path)", bytes, mode: isPrivate ? 0o600 : bytes.starts(with: "#!".utf8) ? 0o755 : 0o644)
            } catch { throw Failure("cannot write \(path.prefix(80)) of the project: \(error.reason)") }
        }
    }

    /// Writes the files to an empty folder, and reads their stack. The folder must stay until the stack is deployed.
    ///
    /// - Parameter variables: those that the files may read.
    package func definition(in folder: String, _ given: PushSettings, variables: [String: StackSettings.Variable])
        throws -> StackDefinition
    {
        try write(to: folder)
        var settings = given
        settings.stack.folder = nil
        // Only a push gives a route to a stack without one.
        settings.cluster.domain = nil
        guard settings.stack.preview == nil else { throw Failure("\(settings.stack.id) is a preview") }
        do {
            return try PushedProject(
                Checkout(root: folder, title: "the project"), settings: settings, variables: variables,
                buildsFromAddresses: true, origins: origins
            ).definition
        } catch let error as ComposeError { throw Failure("\(error)") }
    }
}
