import APIClient
import HTTP
import Model
import Platform
import Stacks

/// Shows or changes the settings of the cluster for `git push`.
enum GitConfigure: Command {
    static let syntax = Syntax(
        path: ["git", "configure"], summary: "Show or change the domain and the base images of pushed stacks",
        options: [
            .value(
                "domain", "DOMAIN", "Give each pushed stack without routes the host STACK.DOMAIN; none turns that off"),
            .repeated(
                "base-image", "LANGUAGE=IMAGE",
                "Base image for repositories without a Dockerfile, whichever version they request. Without IMAGE, restores the default"
            ),
            .repeated("submodule-host", "HOST", "Host from which managers may fetch submodules; none empties the list"),
        ], notes: ["Changes apply to the next push or rebuild. Point *.DOMAIN in DNS to one or more nodes."],
        examples: [
            .init(
                "clusterctl git configure --domain apps.example.com --base-image python=python:3.12",
                "Set the domain and a base image")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let images = try arguments.pairs("base-image") ?? [:]
        let settings = try await Retry.outOfSequence {
            var settings = try await session.engine.fetch(GitSettings.self, ["cluster", "git"])
            guard arguments.flag("domain") || arguments.flag("submodule-host") || !images.isEmpty else {
                return settings
            }
            if let domain = arguments.value("domain")?.lowercased() {
                settings.domain = domain == "none" ? nil : String(domain.after(bytes: "*.") ?? domain[...])
            }
            for host in arguments.values("submodule-host").map({ $0.lowercased() }) {
                settings.submoduleHosts = host == "none" ? nil : Set((settings.submoduleHosts ?? []) + [host]).sorted()
            }
            for (language, image) in images { settings.baseImages[language] = image.isEmpty ? nil : image }
            try await session.engine.call(.post, ["cluster", "git"], json: settings)
            return settings
        }
        guard case .table = session.format else { return try session.show([try JSONValue(encoding: settings)]) }
        let rows = Language.allCases.map {
            ("Base image for \($0.rawValue):", settings.baseImages[$0.rawValue] ?? $0.defaultImage)
        }
        let hosts = settings.submoduleHosts?.joined(separator: ", ") ?? "none"
        session.console.write(
            TextLayout.aligned(
                [("Domain:", settings.domain ?? "none"), ("Hosts of submodules:", Terminal.harmless(hosts))] + rows))
    }
}
