import Platform

/// `RUN`, `COPY` and `ADD`.
extension InstructionParser {
    func run(
        _ arguments: InstructionArguments, _ statement: DockerfileLines.Statement
    ) throws(Problem) -> DockerfileInstruction {
        var result = RunInstruction(command: try arguments.command(), documents: statement.documents)
        result.mounts = try arguments.values("mount")
        result.network = try arguments.value("network")
        if let network = result.network, !["default", "none", "host"].contains(network) {
            throw Problem("invalid network mode \(network.prefix(40)): use default, none or host")
        }
        if let security = try arguments.value("security"), security != "sandbox" {
            throw Problem("RUN --security=\(security.prefix(40)) is not supported yet")
        }
        try arguments.refuseOtherFlags()
        guard !result.command.words.isEmpty else { throw Problem("RUN requires at least one argument") }
        return .run(result)
    }

    func copy(
        _ arguments: InstructionArguments, _ statement: DockerfileLines.Statement
    ) throws(Problem) -> CopyInstruction {
        let name = arguments.name
        let words = try arguments.json() ?? arguments.words
        guard words.count >= 2, let target = words.last else {
            throw Problem("\(name) requires at least two arguments")
        }
        if HereDocumentMark(target, escape: escape) != nil {
            throw Problem("\(name) cannot accept a here-document as a destination")
        }
        var result = CopyInstruction(adds: name == "ADD", sources: [], target: target)
        var documents = statement.documents[...]
        for word in words.dropLast() {
            if HereDocumentMark(word, escape: escape) != nil, let document = documents.popFirst() {
                result.documents.append(document)
            } else {
                result.sources.append(word)
            }
        }
        result.owner = try arguments.value("chown")
        result.mode = try arguments.value("chmod")
        result.isLinked = try arguments.isSet("link")
        result.excluded = try arguments.values("exclude")
        if result.adds {
            result.checksum = try arguments.value("checksum")
            result.keepsGitFolder = try arguments.isSet("keep-git-dir")
        } else {
            result.from = try arguments.value("from")
            result.keepsParents = try arguments.isSet("parents")
        }
        try arguments.refuseOtherFlags()
        return result
    }
}
