import DockerAPI
import Images
import Testing

@testable import Builder
@testable import Dockerfile

struct BuildPlannerTests {
    private static let base: ImageConfiguration = {
        var image = ImageConfiguration(architecture: BuildPlatform.current.architecture)
        image.execution?.command = ["serve"]
        image.execution?.environment = ["PATH=/bin", "LEVEL=1"]
        return image
    }()

    private func plan(
        _ text: String, target: String? = nil, arguments: [String: String] = [:],
        images: [String: ImageConfiguration] = ["base": Self.base], allowsHostNetwork: Bool = false
    ) throws -> BuildGraph {
        var options = BuildPlanner.Options()
        options.allowsHostNetwork = allowsHostNetwork
        options.target = target
        options.arguments = arguments
        switch try BuildPlanner.plan(try Dockerfile(Array(text.utf8)), options, images: images) {
        case .ready(let graph): return graph
        case .needs(let names): throw DockerfileError(file: "", line: 0, message: "needs \(names.sorted())")
        }
    }

    private func run(_ graph: BuildGraph, _ step: Int = 0) throws -> RunAction {
        guard case .run(let run) = graph.steps[step].action else {
            throw DockerfileError(file: "", line: step, message: "is no RUN")
        }
        return run
    }

    @Test(
        "scenarios.md, Build: ENTRYPOINT alone takes the inherited CMD away; a CMD of the same stage is kept",
        arguments: [
            ("ENTRYPOINT [\"/e\"]", nil), ("CMD [\"a\"]\nENTRYPOINT [\"/e\"]", ["a"]),
            ("ENTRYPOINT [\"/e\"]\nCMD [\"a\"]", ["a"]), ("USER app", ["serve"]),
        ] as [(String, [String]?)])
    func commands(_ text: String, _ expected: [String]?) throws {
        #expect(try plan("FROM base\n" + text).image.execution?.command == expected)
    }

    @Test("a Dockerfile gets the host's network only if the client allows it")
    func hostNetwork() throws {
        let text = "FROM base\nRUN --network=host make"
        let error = #expect(throws: DockerfileError.self) { try plan(text) }
        #expect(error?.message.contains("network.host is not allowed") == true)
        #expect(try run(plan(text, allowsHostNetwork: true)).network == "host")
        #expect(try run(plan("FROM base\nRUN --network=none make")).network == "none")
        // `Control/Solve` with the field 9, as `--allow` sends it.
        let allowed = Array("network.host".utf8)
        #expect(try SolveRequest([9 << 3 | 2, UInt8(allowed.count)] + allowed).entitlements == ["network.host"])
    }

    @Test("stages that the target does not need are left out; steps name what they begin with")
    func stages() throws {
        let text = """
            FROM base AS one
            RUN a
            FROM missing AS unused
            RUN b
            FROM base AS two
            RUN c
            FROM scratch
            COPY --from=one /x /
            COPY --from=2 /y /
            """
        let graph = try plan(text)
        #expect(
            graph.instructions.map(\.text).filter { !$0.hasPrefix("FROM") } == [
                "RUN a", "RUN c", "COPY --from=one /x /", "COPY --from=2 /y /",
            ])
        #expect(graph.steps.map(\.base) == [.image("base"), .scratch, .image("base"), .step(1)])
        #expect(graph.steps[3].inputs == [.step(1), .step(2)])
        #expect(graph.result == .step(3))
        #expect(try plan(text, target: "one").steps.count == 1)
        #expect(throws: DockerfileError(file: "", line: 0, message: "needs [\"missing\"]")) {
            try plan(text, target: "1")
        }
        #expect(throws: DockerfileError.self) { try plan(text, target: "none") }
        #expect(throws: DockerfileError.self) {
            try plan("FROM base\nCOPY --from=late /a /\nFROM base AS late", target: "0")
        }
    }

    @Test("ARG before FROM, in a stage, from the outside, and against ENV")
    func arguments() throws {
        let text = """
            ARG name=base
            ARG v=1
            FROM $name AS a
            ARG v
            ARG w=2
            ARG LEVEL=9
            ARG TARGETARCH
            ENV ALL=$v-$w-$LEVEL-$none SAME=$ALL
            RUN make
            FROM a
            RUN again
            FROM base
            COPY --from=1 $w /x
            """
        let stage = try plan(text, target: "1", arguments: ["w": "3", "other": "x"])
        let make = try run(stage)
        #expect(make.environment.contains("ALL=1-3-9-") && make.environment.contains("SAME="))
        #expect(make.environment.contains("v=1") && make.environment.contains("w=3"))
        #expect(make.environment.contains("LEVEL=9") && !make.environment.contains("LEVEL=1"))
        #expect(stage.image.execution?.environment?.contains("LEVEL=1") == true)
        // A stage has the arguments of the one it is based on.
        #expect(try run(stage, 1).environment.contains("w=3"))
        #expect(stage.warnings == ["One or more build-args [other] were not consumed"])
        #expect(stage.image.history?[6].createdBy?.hasPrefix("RUN |4 v=1 w=3 LEVEL=9 TARGETARCH=") == true)
        guard case .copy(let copy) = try plan(text, arguments: ["w": "3"]).steps.last?.action else {
            Issue.record("expected .copy")
            return
        }
        #expect(copy.sources == [.paths(.step(1), "")])
    }

    @Test(
        "ARG has the values that it has in BuildKit",
        arguments: [
            ("ARG a=1 x=$a", "1"), ("ARG x=1\nARG x", "1"), ("ARG x=1\nENV x=2", "2"), ("ENV x=1\nARG x=2", "2"),
            ("ENV x=1\nARG x", "1"), ("ARG given=${none?}\nARG x=$given", "g"),
            ("ARG TARGETOS\nARG x=$TARGETOS", "linux"),
            ("ARG x=$PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"),
        ])
    func argumentValues(_ text: String, _ expected: String) throws {
        let graph = try plan("FROM scratch\n\(text)\nLABEL x=$x\nRUN a", arguments: ["given": "g"])
        #expect(graph.image.execution?.labels?["x"] == expected)
        #expect(try run(graph).environment.filter { $0.hasPrefix("x=") } == ["x=\(expected)"])
    }

    @Test("scenarios.md, Build: a proxy is there for RUN without ARG, and in neither history nor cache key")
    func proxies() throws {
        let graph = try plan("FROM base\nRUN a", arguments: ["HTTP_PROXY": "http://u:p@proxy"])
        #expect(try run(graph).unnoticedEnvironment == ["HTTP_PROXY=http://u:p@proxy", "http_proxy=http://u:p@proxy"])
        #expect(try !run(graph).environment.contains { $0.contains("proxy") })
        #expect(graph.image.history?.contains { $0.createdBy?.contains("u:p") == true } == false)
        #expect(graph.warnings.isEmpty)
    }

    @Test("working directories, users, ports, volumes, labels, health and shells")
    func configuration() throws {
        let text = """
            FROM base
            WORKDIR /srv
            WORKDIR app/../new
            USER app
            EXPOSE 80 53/udp 8000-8001
            VOLUME /data
            SHELL ["/bin/sh", "-ec"]
            CMD run it
            LABEL a="1 2" b=$LEVEL
            HEALTHCHECK --retries=3 CMD ["ok"]
            STOPSIGNAL SIGINT
            ONBUILD RUN x
            MAINTAINER me
            COPY a b/ ./
            """
        let graph = try plan(text)
        let execution = try #require(graph.image.execution)
        #expect(execution.workingDirectory == "/srv/new" && execution.user == "app")
        #expect(Set((execution.exposedPorts ?? [:]).keys) == ["80/tcp", "53/udp", "8000/tcp", "8001/tcp"])
        #expect(execution.command == ["/bin/sh", "-ec", "run it"] && execution.labels == ["a": "1 2", "b": "1"])
        #expect(execution.healthCheck == HealthCheck(test: ["CMD", "ok"], retries: 3))
        #expect(execution.stopSignal == "SIGINT" && execution.onBuild == ["RUN x"] && graph.image.author == "me")
        #expect(graph.instructions.count == 14 && graph.image.history?.count == 13)
        #expect(graph.historySteps == [0, 1] + Array(repeating: nil, count: 10) + [2])
        guard case .copy(let copy) = graph.steps[2].action else {
            Issue.record("expected .copy")
            return
        }
        #expect(copy.target == "/srv/new/")
        for bad in [
            "EXPOSE x", "STOPSIGNAL NOPE", "COPY http://a/b?c /d", "COPY --from=$a b c", "COPY --chmod=u+q a b",
            "ENV A=${x?no}",
        ] {
            let error = #expect(throws: DockerfileError.self, "\(bad)") { try plan("FROM base\n" + bad) }
            #expect(error?.line == 2)
        }
    }

    @Test("triggers of the base image run first and are not handed on")
    func triggers() throws {
        var image = Self.base
        image.execution?.onBuild = ["RUN first $LEVEL", "COPY . /app"]
        let graph = try plan("FROM base\nRUN second", images: ["base": image])
        #expect(graph.steps.count == 3 && graph.image.execution?.onBuild == nil)
        #expect(try run(graph).arguments == ["/bin/sh", "-c", "first $LEVEL"])
        #expect(try run(graph, 2).arguments.last == "second")
        image.execution?.onBuild = ["NOPE"]
        let error = #expect(throws: DockerfileError.self) { try plan("FROM base", images: ["base": image]) }
        #expect(error?.description == "Dockerfile:1: ONBUILD NOPE: unknown instruction: NOPE")
    }

    @Test("here-documents: a script, commands for the shell, input of a command, and files")
    func documents() throws {
        #expect(try run(plan("FROM base\nRUN <<EOF\na\nb\nEOF")).arguments == ["/bin/sh", "-c", "a\nb\n"])
        let input = try run(plan("FROM base\nRUN cat <<EOF >/x\na $y\nEOF")).arguments
        #expect(input.last == "cat <<EOF >/x\na $y\nEOF\n")
        let script = try run(plan("FROM base\nRUN <<EOF\n#!/bin/cat\na\nEOF"))
        #expect(script.arguments == ["/dev/pipes/EOF"])
        #expect(script.mounts == [.init(kind: .script("#!/bin/cat\na\n"), target: "/dev/pipes/EOF")])
        let copy = try plan("FROM base\nCOPY <<a.txt <<'b.txt' /d/\n\"$LEVEL\" \\$x\\n\na.txt\n$LEVEL\nb.txt")
        guard case .copy(let action) = copy.steps[0].action else {
            Issue.record("expected .copy")
            return
        }
        #expect(
            action.sources == [
                .content(name: "a.txt", "\"1\" $x\\n\n"), .content(name: "b.txt", "$LEVEL\n"),
            ])
    }

    @Test("mounts of RUN")
    func mounts() throws {
        let text = """
            FROM base AS tools
            FROM base
            WORKDIR /w
            RUN --mount=from=tools,source=/bin,target=t --mount=type=cache,target=/c,uid=5 \\
                --mount=type=secret,id=k --mount=type=tmpfs,target=/t,size=1m x
            """
        #expect(
            try run(plan(text), 1).mounts == [
                .init(kind: .bind(path: "/bin"), target: "/w/t", isReadOnly: true, files: .image("base")),
                .init(
                    kind: .cache(name: "/c\u{0}5:0:493", isShared: true, mode: 0o755, user: 5, group: 0), target: "/c"),
                .init(
                    kind: .secret(id: "k", isRequired: false, mode: 0o400, user: 0, group: 0),
                    target: "/run/secrets/k"),
                .init(kind: .temporary(bytes: 1 << 20), target: "/t"),
            ])
    }

    @Test("every option of --mount but from may have variables; defaults are BuildKit's")
    func mountVariables() throws {
        let text = """
            FROM base
            ARG T=Cache S=locked U=33 M=0440
            RUN --mount=type=$T,target=/c/,sharing=$S,ro --mount=type=secret,source=a/k,uid=${U},gid=$U,mode=$M \\
                --mount=type=ssh,id=git --mount=type=ssh x
            """
        let mounts = try run(plan(text)).mounts
        #expect(
            mounts.map(\.target) == ["/c", "/run/secrets/k", "/run/buildkit/ssh_agent.0", "/run/buildkit/ssh_agent.1"])
        #expect(
            mounts[0].kind == .cache(name: "/c", isShared: false, mode: 0o755, user: 0, group: 0)
                && mounts[0].isReadOnly)
        #expect(mounts[1].kind == .secret(id: "a/k", isRequired: false, mode: 0o440, user: 33, group: 33))
    }

    @Test(
        "an invalid --mount is refused with its reason",
        arguments: [
            ("type=cache", "has no target"), ("type=x,target=/a", "invalid value for type"),
            ("target=/", "cannot be /"),
            ("target=/a,uid=1", "type=bind has no option uid"), ("type=secret", "needs an id or a target"),
            ("type=secret,id=a,source=b", "not both"), ("from=$a,target=/a", "cannot have variables"),
            ("type=cache,target=/a,uid=x", "invalid value for uid"), ("target", "needs a value"),
            ("x=1", "unexpected key"), ("type=cache,target=/a,env=A", "env"),
            ("type=cache,target=/a,from=base", "cache with from or source is not supported"),
            ("type=cache,target=/a,source=/b", "cache with from or source is not supported"),
        ])
    func invalidMounts(_ mount: String, _ reason: String) {
        let error = #expect(throws: DockerfileError.self) { try plan("FROM base\nRUN --mount=\(mount) x") }
        #expect(error?.line == 2 && error?.message.contains(reason) == true)
    }
}
