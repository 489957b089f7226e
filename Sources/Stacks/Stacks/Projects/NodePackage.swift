import APIClient
import Platform

/// What a project's `package.json` and its lock file say about how it is installed and started.
struct NodePackage {
    enum Manager: String { case npm, pnpm, yarn, bun }

    private static let lockFiles: [(name: String, manager: Manager)] = [
        ("pnpm-lock.yaml", .pnpm), ("yarn.lock", .yarn), ("package-lock.json", .npm), ("bun.lock", .bun),
        ("bun.lockb", .bun),
    ]
    /// The commands that run a server for development. Their projects are meant to be served as files.
    private static let developmentServers = [
        "react-scripts start", "ng serve", "vue-cli-service serve", "astro dev", "docusaurus start", "gatsby develop",
        "webpack serve",
        "webpack-dev-server", "parcel", "vite dev", "vite --",
    ]

    private let project: ProjectTree
    private let manifest: JSONValue?
    let manager: Manager
    let lockFile: String?

    init(_ project: ProjectTree) {
        self.project = project
        manifest = project.json("package.json")
        let named = manifest?["packageManager"]?.text.flatMap { Manager(rawValue: String($0.cut(byte: "@").before)) }
        let locks = Self.lockFiles.filter { project.has($0.name) }
        let lock = locks.first { $0.manager == named } ?? locks.first
        lockFile = lock?.name
        manager = lock?.manager ?? named ?? .npm
    }

    /// Tells the user which package manager is used, and why.
    var reason: String {
        let cause =
            lockFile.map { "the project has \($0)" }
            ?? (manager == .npm ? "the project has no lock file" : "package.json names it")
        return "\(manager)\(pnpmVersion.map { " \($0)" } ?? "") installs the packages, because \(cause)"
    }

    var hasBuild: Bool { script("build") != nil }

    /// Whether it uses Yarn 2 or later.
    var usesModernYarn: Bool {
        manager == .yarn
            && (project.has(".yarnrc.yml") || project.text("yarn.lock").cut(bytes: "\n__metadata:").after != nil
                || manifest?["packageManager"]?.text.map { !$0.hasPrefix(bytes: "yarn@1.") } == true)
    }

    /// The major version of pnpm for the lock file; nil if `packageManager` names one, or the format is unknown.
    var pnpmVersion: Int? {
        guard manager == .pnpm, manifest?["packageManager"] == nil else { return nil }
        let format = project.value(of: "lockfileVersion:", in: "pnpm-lock.yaml") ?? ""
        switch VersionRange.numbers(in: format.firstQuoted ?? format).first {
        case 5: return 7
        case 6: return 8
        case 7, 9:
            // Later versions write the format 9 too, but run no install scripts of packages that the project has not listed.
            let usual = hasSettingsOfPnpm10 ? 10 : 9
            return manifest?["engines"]?["pnpm"]?.text.flatMap { VersionRange($0).choose(near: [usual])?.first }
                ?? usual
        default: return nil
        }
    }

    private var hasSettingsOfPnpm10: Bool {
        let patchHash = project.value(of: "hash:", in: "pnpm-lock.yaml")
        return project.mentions(["BuiltDependencies"], in: "package.json")
            || project.mentions(["Checksum: sha256-"], in: "pnpm-lock.yaml") || patchHash?.utf8.count == 64
            || project.text("pnpm-workspace.yaml").lines.contains {
                $0.utf8.first?.isLetter == true && !$0.hasPrefix(bytes: "packages:") && !$0.hasPrefix(bytes: "catalog")
            }
    }

    /// The tag of Bun's image; nil if Bun neither installs, builds nor starts the project.
    var bunVersion: String? {
        let commands = ["build", "start", "postinstall"].compactMap(script) + [project.text("Procfile")]
        let words = commands.flatMap(\.lines).flatMap(\.words)
        guard manager == .bun || words.contains("bun") || words.contains("bunx") else { return nil }
        let named = manifest?["packageManager"]?.text?.after(bytes: "bun@").map(String.init)
        let numbers = VersionRange.numbers(in: (named ?? project.text(".bun-version").trimmed).cut(byte: "+").before)
        return numbers.isEmpty ? "1" : numbers.map(String.init).joined(separator: ".")
    }

    /// The command of its server, as `CMD` takes it; nil for a project that has only files to serve.
    var server: String? {
        let start = usesModernYarn ? #"["yarn", "start"]"# : #"["npm", "start"]"#
        if let script = script("start") {
            let words = script.words
            let command = (words.count == 3 && words[1] == "run" ? self.script(String(words[2])) : nil) ?? script
            let isForDevelopment =
                command == "vite" || Self.developmentServers.contains { command.cut(bytes: $0).after != nil }
            return isForDevelopment && hasBuild ? nil : manager == .bun ? #"["bun", "run", "start"]"# : start
        }
        if project.has("server.js") { return start }
        if script("build")?.cut(bytes: "nuxt build").after != nil { return #"["node", ".output/server/index.mjs"]"# }
        if ["dependencies", "devDependencies"].contains(where: { manifest?[$0]?["@sveltejs/adapter-node"] != nil }) {
            return #"["node", "build"]"#
        }
        let hasPage = project.has("index.html") || project.has("public/index.html")
        if manager == .bun, !hasBuild, let file = (manifest?["module"] ?? manifest?["main"])?.text, project.has(file),
            !hasPage || project.mentions(["Bun.serve"], in: file)
        {
            return JSONValue.array([.string("bun"), .string(file)]).compact
        }
        if !hasPage, manifest?["main"] != nil, !hasBuild || script("build")?.hasPrefix(bytes: "tsc") == true {
            return #"["node", "."]"#
        }
        return hasBuild || hasPage ? nil : start
    }

    private func script(_ name: String) -> String? { manifest?["scripts"]?[name]?.text }
}
