import APIClient
import HTTP

extension EngineClient {
    /// Makes an image without a name of a tar archive with files of a stack's project.
    ///
    /// - Returns: its digest.
    func importProjectFiles(_ archive: [UInt8], of stack: String) async throws -> String {
        try await open(
            .post, ["cluster", "stacks", stack, "files"], headers: ["Content-Type": "application/x-tar"],
            body: HTTPBody(archive)
        ).decode(String.self)
    }
}
