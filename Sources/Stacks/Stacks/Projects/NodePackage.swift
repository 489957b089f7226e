import APIClient
import Platform

/// What a project's `package.json` and its lock file say about how it is installed and started.
struct NodePackage {
    enum Manager: String { case npm, pnpm, yarn }

    /// The commands that run a server for development. Their projects are meant to be served as files.
    private static let developmentServers = [
        "react-scripts start", "ng serve", "vue-cli-service serve", "astro dev", "docusaurus start", "gatsby develop",
        "webpack serve",
        "webpack-dev-server", "parcel", "vite dev", "vite --",
    ]

    private let project: ProjectTree
    private let manifest: JSONValue?
    let manager: Manager

    init(_ project: ProjectTree) {
        self.project = project
        manifest = project.json("package.json")
        manager = project.has("pnpm-lock.yaml") ? .pnpm : project.has("yarn.lock") ? .yarn : .npm
    }

    var hasBuild: Bool { script("build") != nil }

    /// Whether it uses Yarn 2 or later.
    var usesModernYarn: Bool {
        manager == .yarn
            && (project.has(".yarnrc.yml") || project.text("yarn.lock").cut(bytes: "\n__metadata:").after != nil
                || manifest?["packageManager"]?.text.map { !$0.hasPrefix(bytes: "yarn@1.") } == true)
    }

    /// The version of pnpm that reads the lock file, if the project names none and the newest one does not.
    var olderPnpm: String? {
        guard manager == .pnpm, manifest?["packageManager"] == nil else { return nil }
        let version = project.value(of: "lockfileVersion:", in: "pnpm-lock.yaml")?.utf8.first(where: \.isDigit)
        return version.flatMap { [UInt8(ascii: "5"): "7", UInt8(ascii: "6"): "8"][$0] }
    }

    /// The command of its server, as `CMD` takes it; nil for a project that has only files to serve.
    var server: String? {
        let start = usesModernYarn ? #"["yarn", "start"]"# : #"["npm", "start"]"#
        if let script = script("start") {
            let words = script.words
            let command = (words.count == 3 && words[1] == "run" ? self.script(String(words[2])) : nil) ?? script
            let isForDevelopment =
                command == "vite" || Self.developmentServers.contains { command.cut(bytes: $0).after != nil }
            return isForDevelopment && hasBuild ? nil : start
        }
        if project.has("server.js") { return start }
        if script("build")?.cut(bytes: "nuxt build").after != nil { return #"["node", ".output/server/index.mjs"]"# }
        if ["dependencies", "devDependencies"].contains(where: { manifest?[$0]?["@sveltejs/adapter-node"] != nil }) {
            return #"["node", "build"]"#
        }
        let hasPage = project.has("index.html") || project.has("public/index.html")
        if !hasPage, manifest?["main"] != nil, !hasBuild || script("build")?.hasPrefix(bytes: "tsc") == true {
            return #"["node", "."]"#
        }
        return hasBuild || hasPage ? nil : start
    }

    private func script(_ name: String) -> String? { manifest?["scripts"]?[name]?.text }
}
