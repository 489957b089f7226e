import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's access to the sources of stacks, which each manager keeps in its `SourceFiles`.
struct SourceRelay {
    /// How long a release waits for a manager to store its source. One that is slower fetches it later.
    private static let storingTime: Duration = .seconds(5)

    let api: ClusterAPI

    /// The managers that are up.
    var managers: [HTTPClient] {
        api.snapshot.all(Node.self) { $0.currentRole == .manager && $0.status.mayTakeRequests }
            .compactMap { api.nodeClient?($0.id, $0.description.hostname) }
    }

    /// A source or the pack of a commit, from the first manager that has it.
    func file(_ name: String, of stack: String) async -> HTTPBody? {
        for manager in managers {
            if let body = await Self.file(name, of: stack, from: manager) { return body }
        }
        return nil
    }

    /// The source of a release.
    func source(of spec: ReleaseSpec) async throws(Refusal) -> StackSource {
        guard let kept = spec.keptSource else {
            throw Refusal(.notFound, "the managers keep no source of this release")
        }
        for manager in managers {
            let file = try? await withTimeLimit(Self.storingTime, on: api.clock) {
                try await Self.file(kept.id, of: spec.stack.name, from: manager)?.collect(upTo: 2 * StackSource.limit)
            }
            if let source = file.flatMap(kept.open) { return source }
        }
        throw Refusal(
            .notFound,
            "no manager that is up has the source of \(spec.stack.name). Deploy the stack from its files once more")
    }

    /// Sends the source that a client has given to the managers, and notes in the release where it is.
    ///
    /// - Returns: a warning if the release has to do without.
    func keepSource(of spec: inout ReleaseSpec) async throws -> [String] {
        guard let source = spec.sourceContent else { return [] }
        let (snapshot, stack) = (api.snapshot, spec.stack.name)
        if let former = try snapshot.releases(of: stack).basis.map(snapshot.spec),
            (try? await self.source(of: former)) == source
        {
            spec.keptSource = former.keptSource
            return []
        }
        let effect = "'stack edit' needs another deployment first"
        guard let (kept, file) = try KeptSource.seal(source) else {
            return ["the source is too large to be kept, so \(effect)"]
        }
        let isStored = await withTaskGroup(of: Bool.self) { [clock = api.clock] group in
            for manager in managers {
                group.addTask {
                    let request = HTTPRequest(.post, "/git/\(stack)/sources/\(kept.id)", body: HTTPBody(file))
                    return
                        (try? await withTimeLimit(Self.storingTime, on: clock) {
                            try await manager.send(request).status.isSuccess
                        }) == true
                }
            }
            return await group.reduce(false) { $0 || $1 }
        }
        spec.keptSource = isStored ? kept : nil
        return isStored ? [] : ["no manager could store the source, so \(effect)"]
    }

    private static func file(_ name: String, of stack: String, from manager: HTTPClient) async -> HTTPBody? {
        let response = try? await manager.send(HTTPRequest(.get, "/git/\(stack)/commits/\(name)"))
        return response?.status == .ok ? response?.body : nil
    }
}
