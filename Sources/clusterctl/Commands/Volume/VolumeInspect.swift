import APIClient
import HTTP

/// Shows details of volumes.
enum VolumeInspect: Command {
    static let syntax = Syntax(
        path: ["volume", "inspect"], summary: "Show details of volumes on this node as JSON",
        positionals: [.init("VOLUME", "Volume name", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var volumes: [JSONValue] = []
        for name in arguments.positionals {
            do {
                volumes.append(try await session.engine.fetch(JSONValue.self, ["volumes", name]))
            } catch let error as EngineError where error.isNotFound {
                let advice = "Run the command there, or see 'clusterctl volume ls --cluster'"
                guard let text = await VolumeRemove.otherPlace(of: name, session, advice: advice) else { throw error }
                throw Failure(text)
            }
        }
        try session.show(volumes)
    }
}
