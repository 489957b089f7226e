import APIClient
import HTTP
import Model
import Platform

extension EngineClient {
    /// Makes an image without a name of a tar archive with files of a stack's project.
    ///
    /// - Returns: its digest.
    func importProjectFiles(_ archive: [UInt8], of stack: String) async throws -> String {
        struct Caller: Decodable {
            let policy: AccessPolicy?

            enum CodingKeys: String, CodingKey { case policy = "Policy" }
        }
        let headers: HTTPHeaders = ["Content-Type": "application/x-tar"]
        // Earlier versions lack the stack's route, so it is only for those who cannot import images.
        if (try? await fetch(Caller.self, ["cluster", "caller"]))?.policy?.allows(.write, .image) == false {
            return try await open(
                .post, ["cluster", "stacks", stack, "files"], headers: headers, body: HTTPBody(archive)
            )
            .decode(String.self)
        }
        let answer = try await open(
            .post, ["images", "create"], query: [("fromSrc", "-")], headers: headers, body: HTTPBody(archive))
        var messages = ProgressMessages()
        let lines = try messages.feed(try await answer.body.collect(upTo: 1 << 20)) + (try messages.finish())
        return try await digest(ofNewImage: lines.last ?? "", clock: SystemTime())
    }
}
