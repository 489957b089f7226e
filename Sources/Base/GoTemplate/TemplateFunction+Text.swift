import Platform

extension TemplateFunction {
    private static let widthLimit = 1_000

    static let printing: [String: TemplateFunction] = [
        "print": TemplateFunction(0...100, "values") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            var (result, followsText) = ("", true)
            for value in arguments {
                let isText = if case .text = value { true } else { false }
                result += (isText || followsText ? "" : " ") + (try value.printed())
                followsText = isText
            }
            return .text(result)
        },
        "println": TemplateFunction(0...100, "values") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            .text(try TemplateValue.list(arguments).joined(by: " ").text() + "\n")
        },
        "printf": TemplateFunction(1...100, "a format and values") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            .text(try format(arguments[0].text(), arguments.dropFirst()))
        },
    ]

    /// The functions that Docker adds for the tags of logs.
    package static let dockerTexts: [String: TemplateFunction] = [
        "lower": text { $0.lowercased() },
        "upper": text { $0.uppercased() },
        "split": TemplateFunction(2...2, "a string and a separator") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            try arguments[0].split(at: arguments[1].text())
        },
        "join": TemplateFunction(2...2, "a list and a separator") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            try arguments[0].joined(by: arguments[1].text())
        },
        "truncate": TemplateFunction(2...2, "a string and a length") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            guard case .integer(let length) = arguments[1], length >= 0 else {
                throw TemplateProblem("the length must be 0 or more")
            }
            return .text(String(try arguments[0].text().prefix(Int(length))))
        },
    ]

    /// Go's `Sprintf` with the verbs `s`, `d`, `v` and `q`, a width and a precision.
    private static func format(_ pattern: String, _ arguments: ArraySlice<TemplateValue>) throws(TemplateProblem)
        -> String
    {
        var (result, rest, arguments) = ("", pattern[...], arguments)
        while case (let literal, let directive?) = rest.cut(byte: "%") {
            let flags = directive.prefix { "-.0123456789".contains($0) }
            let verb = directive.dropFirst(flags.count).prefix(1)
            result += literal
            rest = directive[verb.endIndex...]
            if verb == "%" {
                result += verb
                continue
            }
            let (widthText, precision) = flags.cut(byte: ".")
            guard ["s", "d", "v", "q"].contains(verb), let width = widthText.isEmpty ? 0 : Int(widthText),
                width.magnitude <= widthLimit
            else {
                throw TemplateProblem("'%\(flags.prefix(20))\(verb)' is not supported. Use %s, %d, %v or %q")
            }
            guard var text = try arguments.popFirst()?.printed() else {
                throw TemplateProblem("'%\(verb)' has no value")
            }
            if let length = precision.flatMap({ UInt16($0) }), verb != "d" { text = String(text.prefix(Int(length))) }
            if verb == "q" { text = JSON.quoted(text) }
            let padding = String(repeating: flags.first == "0" ? "0" : " ", count: max(0, abs(width) - text.count))
            result += width < 0 ? text + padding : padding + text
        }
        return result + rest
    }
}

extension TemplateValue {
    private static let separatorBytesLimit = 64 << 20

    /// The entries of a list as one text.
    package func joined(by separator: String) throws(TemplateProblem) -> TemplateValue {
        var words: [String] = []
        for value in try list() { words.append(try value.printed()) }
        guard words.count * separator.utf8.count <= Self.separatorBytesLimit else {
            throw TemplateProblem("the text is too long")
        }
        return .text(words.joined(separator: separator))
    }

    /// The parts of a text as a list.
    package func split(at separator: String) throws(TemplateProblem) -> TemplateValue {
        guard !separator.isEmpty else { throw TemplateProblem("the separator is empty") }
        var (words, rest) = ([TemplateValue](), try text()[...])
        while case (let word, let next?) = rest.cut(bytes: separator) {
            words.append(.text(String(word)))
            rest = next
        }
        return .list(words + [.text(String(rest))])
    }
}
