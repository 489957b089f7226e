import Platform

/// What a deployment must know of a Dockerfile before it is built. The builder reads it in full, and reports its mistakes.
struct DockerfileOutline {
    /// The names of its `ARG` instructions.
    private(set) var arguments: Set<String> = []
    /// The IDs of the secrets that its steps mount.
    private(set) var secrets: Set<String> = []
    /// The first port that its last stage exposes by a number.
    private(set) var firstPort: UInt16?

    init(_ bytes: [UInt8]) {
        var words: [Substring] = []
        for line in String(decoding: SavedText.withoutMark(bytes), as: UTF8.self).lines.map({ String($0).trimmed })
        where !line.isEmpty && !line.hasPrefix(bytes: "#") {
            let isContinued = line.utf8.last == UInt8(ascii: "\\")
            words += (isContinued ? line.dropLast() : line[...]).words
            guard !isContinued else { continue }
            read(words.first?.lowercased(), words.dropFirst())
            words = []
        }
    }

    private mutating func read(_ instruction: String?, _ words: ArraySlice<Substring>) {
        switch instruction {
        case "from": firstPort = nil
        case "expose":
            firstPort =
                firstPort
                ?? words.first.flatMap { UInt16($0.replacing("/tcp", with: "")) }.flatMap { $0 > 0 ? $0 : nil }
        case "arg": arguments.formUnion(words.map { String($0.cut(byte: "=").before) })
        case "run":
            for options in words.compactMap({ $0.after(bytes: "--mount=")?.split(byte: ",") })
            where options.contains("type=secret") {
                let value = { (keys: [String]) in
                    options.map { $0.cut(byte: "=") }.last { keys.contains(String($0.before)) }?.after
                }
                // Without an ID, the name of the target file is the ID.
                let id =
                    value(["id", "source", "src"]) ?? value(["target", "dst", "destination"])?.split(byte: "/").last
                if let id { secrets.insert(String(id)) }
            }
        default: break
        }
    }
}
