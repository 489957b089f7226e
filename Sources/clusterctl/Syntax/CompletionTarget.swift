import Platform

/// The object that the last word of an unfinished command line names.
struct CompletionTarget: Equatable {
    /// Objects that have names.
    enum Kind: String {
        case service, node, network, secret, config, image, volume, container, task, key, context, stack
        /// Names of the catalog, which also has what runs outside of the cluster.
        case catalogService, catalogNode
    }

    var kind: Kind
    /// The text behind the name in the same word.
    var ending = ""

    init(kind: Kind, ending: String = "") {
        self.kind = kind
        self.ending = ending
    }

    /// `nil` where the last word is no name of an object.
    init?(_ line: [String]) {
        var rest = line.dropLast()[...]
        guard let typed = line.last, !typed.hasPrefix(bytes: "-") else { return nil }
        Self.skipOptions(&rest, Syntax.globals)
        guard let noun = rest.popFirst() else { return nil }
        let command: (any Command.Type)?
        if let single = CommandTree.command([noun]) {
            command = single
        } else {
            Self.skipOptions(&rest, Syntax.globals)
            command = rest.popFirst().flatMap { CommandTree.command([noun, $0]) }
        }
        guard let syntax = command?.syntax else { return nil }
        let options = syntax.options + Syntax.globals
        var position = 0
        while let word = rest.popFirst() {
            guard word.hasPrefix(bytes: "-") else {
                position += 1
                continue
            }
            guard let option = Self.option(word, options), option.placeholder != nil, !word.contains(byte: "=") else {
                continue
            }
            if rest.popFirst() == nil {
                guard let kind = Self.kind(of: option) else { return nil }
                self.init(kind: kind)
                return
            }
        }
        guard let last = syntax.positionals.last else { return nil }
        let isOpen = last.arity == .many || last.arity == .any
        guard position < syntax.positionals.count || isOpen else { return nil }
        let positional = position < syntax.positionals.count ? syntax.positionals[position] : last
        guard let kind = Self.kind(of: positional, syntax.path) else { return nil }
        self.init(kind: kind, ending: positional.name.hasSuffix("=N") ? "=" : "")
    }

    /// The options of a line that say which daemon is meant, with their values.
    static func connectionOptions(in line: [String]) -> [String] {
        var found: [String] = []
        var rest = line.dropLast()[...]
        while let word = rest.popFirst() {
            guard let option = option(word, Syntax.globals), option.placeholder != nil, option.name != "format" else {
                continue
            }
            if word.contains(byte: "=") {
                found.append(word)
            } else if let value = rest.popFirst() {
                found += [word, value]
            }
        }
        return found
    }

    private static func skipOptions(_ rest: inout ArraySlice<String>, _ options: [Syntax.Option]) {
        while let word = rest.first, word.hasPrefix(bytes: "-") {
            rest.removeFirst()
            if option(word, options)?.placeholder != nil, !word.contains(byte: "=") { _ = rest.popFirst() }
        }
    }

    private static func option(_ word: String, _ options: [Syntax.Option]) -> Syntax.Option? {
        let name = word.cut(byte: "=").before
        return options.first { $0.spellings.contains(String(name)) }
    }

    /// The kind of object that an option names.
    static func kind(of option: Syntax.Option) -> Kind? {
        switch option.name {
        case "network", "network-add", "network-rm": .network
        case "secret", "secret-add", "secret-rm": .secret
        case "config", "config-add", "config-rm": .config
        case "image": .image
        case "context": .context
        case "volumes-from": .container
        case "service": .service
        case "stack": .stack
        default: nil
        }
    }

    private static func kind(of positional: Syntax.Positional, _ path: [String]) -> Kind? {
        let name = positional.name.cut(byte: "=").before.lowercased()
        if name == "prefix" { return .key }
        if name == "staging" { return .stack }
        if path[0] == "catalog" || path[0] == "watch" {
            switch name {
            case "service": return .catalogService
            case "node": return .catalogNode
            default: break
            }
        }
        if [["logs"], ["restart"], ["exec"]].contains(path) { return .container }
        guard name == "name" else { return Kind(rawValue: name) }
        // A command that makes an object wants a new name. `deploy` also changes a service.
        return ["create", "tag", "rename", "import"].contains(path.last) ? nil : Kind(rawValue: path[0])
    }
}
