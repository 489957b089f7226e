import Compose
import HTTP
import Model
import Platform
import Store
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

extension StackUsers {
    /// The settings of the stack `shop`.
    var shopSettings: PushSettings { get async throws { try await site.engine().settings(of: "shop") } }

    /// Stores a variable of `shop` or removes it, without a release.
    func store(_ name: String, _ value: String?, isSecret: Bool = false, as person: String? = nil) async throws {
        try await site.engine(as: person).editSettings(of: "shop") { settings in
            settings.variables[name] = value.map { .init($0, isSecret: isSecret) }
        }
    }

    /// The definition of `shop` from files on a user's machine.
    func shopDefinition(of files: [String: String], shell: [String: String] = [:]) async throws -> StackDefinition {
        let settings = try await shopSettings
        var sources = ProjectSources(folder: "/work") { name in
            shell[name] ?? settings.stack.variables[name]?.value
        } read: { path, _ in
            files[String(path.dropFirst("/work/".count))].map { Array($0.utf8) }
        }
        sources.storedVariable = { settings.stack.variables[$0]?.value }
        let project = try Project(.init(files: [], name: "shop"), from: sources)
        return try StackDefinition("shop", of: project, from: sources, settings: settings)
    }

    /// The definition of `shop` from its kept source, with other settings.
    func shopDefinition(editing edit: (inout PushSettings) throws -> Void) async throws -> StackDefinition {
        var settings = try await shopSettings
        try edit(&settings)
        let release = try #require(site.releases.last)
        let source = try #require(try await site.engine().source(of: release))
        return try StackDefinition(again: source, of: try await site.engine().spec(of: release), settings: settings)
    }

    /// Deploys a definition of `shop`.
    ///
    /// - Returns: the changes that it has left out.
    @discardableResult
    func deploy(definition: StackDefinition) async throws -> [String] {
        var release = definition.release(prunes: true)
        release.note(try StackChanges(release.stack, from: await StackState.load(site.engine())), built: []) { _ in
            false
        }
        try await site.engine().call(.post, EngineClient.releases(of: "shop"), json: release)
        try await site.lead()
        try #require(site.releases.last?.state == .done)
        return release.stack.omissions.map(\.change)
    }

    /// The content of the first secret of `shop_web`.
    var shopSecret: String {
        get throws {
            let id = try #require(try spec("shop_web").taskTemplate.containerSpec?.secrets?.first?.secretID)
            return String(decoding: try #require(snapshot.get(Secret.self, id)?.spec.data).bytes, as: UTF8.self)
        }
    }
}
