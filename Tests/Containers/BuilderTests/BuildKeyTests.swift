import Testing

@testable import Builder
@testable import Dockerfile

struct BuildKeyTests {
    private func key(_ instruction: String) throws -> String {
        let file = try Dockerfile(Array("FROM scratch\n\(instruction)".utf8))
        guard case .ready(let graph) = try BuildPlanner.plan(file, .init(), images: [:]) else { return "" }
        return BuildKey(try #require(graph.steps.last).action, after: BuildKey([]), reading: []).text
    }

    @Test func everyOptionChangesTheKey() throws {
        let mounts = [
            "target=/a", "target=/b", "target=/a,source=s", "target=/a,rw", "type=tmpfs,target=/a",
            "type=tmpfs,target=/a,size=1m", "type=cache,target=/a", "type=cache,target=/a,ro",
            "type=cache,target=/a,id=i",
            "type=cache,target=/a,sharing=locked", "type=cache,target=/a,uid=1", "type=cache,target=/a,gid=1",
            "type=secret,id=a", "type=secret,id=a,required", "type=secret,id=a,mode=444", "type=secret,id=a,uid=1",
            "type=secret,id=a,gid=1", "type=ssh", "type=ssh,id=a", "type=ssh,mode=666",
        ]
        let flags = [
            "", "--link", "--parents", "--chown=1", "--chmod=700", "--chmod=+x", "--exclude=a", "--from=scratch",
        ]
        let others = [
            "RUN x", "RUN y", "RUN --network=none x", "ENV A=1\nRUN x", "ARG A=2\nRUN x", "USER 1\nRUN x",
            "VOLUME /v\nRUN x",
            "WORKDIR /w\nRUN x", "WORKDIR /w", "USER 1\nWORKDIR /w", "ADD a /t", "COPY b /t", "COPY a /t/",
            "COPY a b /t/",
            "COPY <<A /t\n1\nA", "COPY <<A /t\n2\nA", "RUN <<A\n#!1\nA", "RUN <<A\n#!2\nA",
            // The same words in different lists.
            "ENV A=1\nRUN [\"x\"]", "RUN [\"x\", \"A=1\"]",
        ]
        let all = mounts.map { "RUN --mount=\($0) x" } + flags.map { "COPY \($0) a /t" } + others
        for same in try Dictionary(grouping: all, by: key).values { #expect(same.count == 1, "\(same)") }
    }

    @Test("a key has the same value in every release, so an upgrade keeps the cache")
    func stableValue() throws {
        #expect(
            try key("RUN --mount=type=cache,target=/c make")
                == "f108e517a825b1f2f099027cb7cb3d7faccbcaf58b3ca9a38c5677581eba1709")
        #expect(try key("COPY --chmod=755 a /t/") == "da801cb95794fbc12827b9a197472df7244f9b3c992c62ebec57be39f46a2525")
    }
}
