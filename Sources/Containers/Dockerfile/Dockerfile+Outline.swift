import Platform

/// What a deployment must know of a Dockerfile before it is built. Variables have no values yet.
extension Dockerfile {
    private var instructions: [DockerfileInstruction] {
        (arguments + stages.flatMap { [$0.line] + $0.lines }).map(\.instruction)
    }

    /// The names of its `ARG` instructions.
    package var argumentNames: Set<String> {
        Set(instructions.flatMap { if case .arguments(let all) = $0 { all.map(\.name) } else { [String]() } })
    }

    /// The IDs of the secrets that its steps mount.
    package var secretIDs: Set<String> {
        let texts = instructions.flatMap { if case .run(let run) = $0 { run.mounts } else { [String]() } }
        let mounts = texts.compactMap { try? RunMount($0, plain) }.filter { $0.kind == .secret }
        return Set(mounts.compactMap { $0.id ?? $0.source ?? $0.target?.split(byte: "/").last.map(String.init) })
    }

    /// The first port that its last stage exposes by a number.
    package var firstPort: UInt16? {
        for case .exposedPorts(let ports) in stages.last?.lines.map(\.instruction) ?? [] {
            if let port = ports.first.flatMap({ UInt16($0.replacing("/tcp", with: "")) }), port > 0 { return port }
        }
        return nil
    }

    /// The texts that may name an image which it uses: bases, sources of copies and mounts, and the defaults of arguments.
    package var possibleImages: [String] {
        instructions.flatMap { instruction -> [String?] in
            switch instruction {
            case .from(let base): [base.image]
            case .arguments(let all): all.map(\.value)
            case .copy(let copy): [copy.from]
            case .run(let run): run.mounts.map(RunMount.from)
            default: []
            }
        }.compactMap { $0.map(plain) }
    }

    /// The patterns of the files that its steps read from the build context. Nil if only a build can tell: a pattern
    /// has a variable or quotes, or there is none, as when the base image copies the files with `ONBUILD`.
    package var contextPatterns: [String]? {
        let patterns = instructions.flatMap { instruction -> [String] in
            switch instruction {
            case .copy(let copy) where copy.from == nil: copy.sources
            case .run(let run):
                run.mounts.compactMap { text in
                    guard let mount = try? RunMount(text, { $0 }) else { return "." }
                    return mount.kind == .bind && mount.from == nil ? mount.source ?? "." : nil
                }
            default: []
            }
        }
        let special = Array("$\"'".utf8) + [escape]
        return patterns.isEmpty || patterns.contains { $0.utf8.contains(where: special.contains) } ? nil : patterns
    }

    /// A word without its quotes and variables.
    private func plain(_ word: String) -> String {
        (try? WordExpansion(escape: escape) { _ in nil }.expand(word)) ?? ""
    }
}
