import Model
import Platform

/// Replaces the placeholders of a template. Generated values and logins become variables of the stack, and so stay the same. All other
/// values are computed each time, so that they follow a new domain or a newer template.
struct TemplateValues {
    /// Which placeholders a text has. Scripts in files have variables of their own, which must stay.
    enum Scope { case setting, file }

    private enum Limits {
        static let depth = 20
        static let bytes = 4 << 20
    }

    /// Parts of the names of passwords and keys.
    static let secretWords = ["PASS", "SECRET", "KEY", "TOKEN", "SALT"]
    /// Constants with these parts in their names are kept too, because the data may depend on them.
    private static let loginWords = secretWords + ["USER", "EMAIL"]

    /// The variables of the stack, with those that were added here.
    private(set) var stored: [String: StackSettings.Variable]
    /// The names under which generated values are kept.
    private(set) var generatedNames: Set<String> = []
    private var settings: TemplateSettings
    private let choices: TemplateProject.Choices
    /// The name under which the host of the first domain is kept.
    private var mainDomain = ""
    /// The settings whose values are being computed. A variable that names one of them gets no value from it.
    private var openSettings: Set<String> = []
    private var written = 0

    init(_ settings: inout TemplateSettings, _ choices: TemplateProject.Choices) {
        Self.nameHosts(in: &settings)
        self.settings = settings
        self.choices = choices
        stored = choices.variables
        mainDomain = settings.domains.first.flatMap { Self.domainVariable(in: $0.host, settings) } ?? "main_domain"
        if choices.domain != nil { for end in ["", "_1"] { stored[Self.key(mainDomain) + end] = nil } }
        if !settings.variables.contains(where: { $0.name == mainDomain }) {
            settings.variables.append((mainDomain, "${domain}"))
            self.settings = settings
        }
    }

    /// The value of a variable of the template; nil if it has none of that name.
    mutating func variable(_ name: String, depth: Int = 0) throws(ComposeError) -> String? {
        guard let entry = settings.variables.last(where: { $0.name == name }) else { return nil }
        return try value(of: entry, isVariable: true, depth: depth)
    }

    /// The value of a variable, or of an entry of the environment.
    mutating func value(of entry: TemplateSettings.Entry, isVariable: Bool, depth: Int = 0) throws(ComposeError)
        -> String
    {
        let key = Self.key(entry.name)
        let ownsName = isVariable || !settings.variables.contains { Self.key($0.name) == key }
        if ownsName, let known = stored[key] { return known.value }
        let owner = Owner(name: ownsName ? key : key + "_env", variable: isVariable ? entry.name : nil)
        if !isVariable { openSettings.insert(entry.name) }
        defer { if !isVariable { openSettings.remove(entry.name) } }
        let value = try expand(entry.text, of: owner, in: .setting, depth: depth)
        if ownsName, value == entry.text, Self.isCredential(key, value, by: Self.loginWords) {
            stored[key] = .init(value, isSecret: false)
        }
        return value
    }

    /// Replaces the placeholders of a text that belongs to no variable.
    mutating func expand(_ text: String, named name: String, in scope: Scope) throws(ComposeError) -> String {
        try expand(text, of: Owner(name: Self.key(name), variable: nil), in: scope, depth: 0)
    }

    /// Whether a name has one of the words, and its value is no switch, no short number and no address.
    static func isCredential(_ name: String, _ value: String, by words: [String]) -> Bool {
        words.contains { name.uppercased().cut(bytes: $0).after != nil } && !value.isEmpty
            && Bool(value.lowercased()) == nil && UInt16(value) == nil && value.cut(bytes: "://").after == nil
    }

    /// A name as the variables of a stack allow it.
    static func key(_ name: String) -> String {
        let plain = name.utf8.suffix(100).map { $0.isAlphanumeric ? $0 : UInt8(ascii: "_") }
        return (plain.first?.isDigit == false ? "" : "_") + String(decoding: plain, as: UTF8.self)
    }

    private struct Owner {
        /// Names the values that are generated in its text.
        let name: String
        /// The variable whose text it is. In `password = "${password}"`, the placeholder means the generator.
        let variable: String?
    }

    private mutating func expand(_ text: String, of owner: Owner, in scope: Scope, depth: Int) throws(ComposeError)
        -> String
    {
        guard depth <= Limits.depth else { throw TemplateSettings.error("\(owner.name) depends on itself") }
        var (result, rest, count) = ("", text[...], 0)
        while case (let before, let opened?) = rest.cut(bytes: "${"),
            case (let inner, let after?) = opened.cut(byte: "}")
        {
            let name = String(inner)
            var value = name == owner.variable ? nil : try variable(name, depth: depth + 1)
            if value == nil, let generator = TemplateGenerator(name) {
                count += 1
                let key = text == "${\(name)}" ? owner.name : "\(owner.name)_\(count)"
                let isOwnHost = owner.variable != nil && key == owner.name
                value = try generated(by: generator, as: key, isOwnHost: isOwnHost, depth: depth)
            }
            if value == nil, scope == .setting { value = try fromEnvironment(name, depth: depth) }
            written += before.utf8.count + (value?.utf8.count ?? 0) + 256
            guard written <= Limits.bytes else { throw TemplateSettings.error("its values are too long or too many") }
            result += before + (value ?? "${\(name)}")
            rest = after
        }
        return result + rest
    }

    /// Replaces `NAME` or `NAME:-DEFAULT`, as Compose would in a `.env` file.
    private mutating func fromEnvironment(_ text: String, depth: Int) throws(ComposeError) -> String {
        let (name, fallback) = text.cut(bytes: ":-")
        if name == "APP_NAME", !settings.environment.contains(where: { $0.name == name }) { return choices.stack }
        var found = stored[String(name)]?.value
        if let entry = settings.environment.last(where: { $0.name == name }), !openSettings.contains(entry.name) {
            found = try value(of: entry, isVariable: false, depth: depth + 1)
        }
        return found.flatMap { $0.isEmpty ? nil : $0 } ?? String(fallback ?? "")
    }

    /// - Parameter isOwnHost: whether a domain is a host of its own. In a longer text, or outside of variables, it means the first host.
    private mutating func generated(by generator: TemplateGenerator, as key: String, isOwnHost: Bool, depth: Int)
        throws(ComposeError) -> String
    {
        generatedNames.insert(key)
        if let known = stored[key] { return known.value }
        var domain = ""
        if generator.kind == .domain, key == Self.key(mainDomain) || key == Self.key(mainDomain) + "_1" {
            let fallback = choices.defaultDomain ?? (settings.domains.isEmpty ? "localhost" : nil)
            guard let chosen = choices.domain ?? fallback else {
                throw ComposeError("the application needs a domain", at: nil, missing: .variable)
            }
            domain = chosen
        } else if generator.kind == .domain || generator.kind == .email {
            let main = try variable(mainDomain, depth: depth + 1) ?? ""
            guard generator.kind == .email || isOwnHost else { return main }
            domain = generator.kind == .email ? main : Self.host(for: key, beside: main)
        }
        let value: String
        if generator.kind != .domain, let former = formerValue(of: key) {
            value = former
        } else {
            value = try generator.value(domain: domain, at: choices.now) { name throws(ComposeError) in
                try Self.key(name) == key ? nil : variable(name, depth: depth + 1)
            }
        }
        stored[key] = .init(value, isSecret: generator.isSecret)
        stored[key]?.asVariable = generator.isSecret ? true : nil
        return value
    }

    /// The value that the services had before an upgrade, where the newer template generates it under another name.
    private func formerValue(of key: String) -> String? {
        let users = settings.environment.filter { Self.key($0.name) == key || $0.text == "${\(key)}" }
        return users.compactMap { choices.formerEnvironment[$0.name] }.first { !$0.isEmpty }
    }

    // MARK: Hosts

    /// `api_domain` beside `shop.example.com` is `shop-api.example.com`, which the same wildcard in DNS covers.
    private static func host(for key: String, beside main: String) -> String {
        let words = key.lowercased().split(byte: "_").filter { !["domain", "host", "hostname"].contains($0) }
        let word = words.isEmpty ? "2" : words.joined(separator: "-")
        guard case (let first, let rest?) = main.cut(byte: "."), rest.contains(byte: ".") else {
            return "\(word).\(main)"
        }
        return "\(first)-\(word).\(rest)"
    }

    /// Makes each host follow from a variable with `${domain}`. A template must not choose host names itself.
    private static func nameHosts(in settings: inout TemplateSettings) {
        var added: [String: String] = [:]
        for (index, domain) in settings.domains.enumerated() where domainVariable(in: domain.host, settings) == nil {
            if let place = settings.variables.lastIndex(where: { domain.host == "${\($0.name)}" }) {
                settings.variables[place].text = "${domain}"
                continue
            }
            let usual = index == 0 ? "main_domain" : key("\(domain.service)_\(domain.port)_domain")
            let isShared = !domain.path.isEmpty && domain.path != "/" || !["", "${domain}"].contains(domain.host)
            let name = (isShared ? added[domain.host] : nil) ?? usual
            added[domain.host] = added[domain.host] ?? name
            settings.variables.removeAll { $0.name == name }
            settings.variables.append((name, "${domain}"))
            settings.domains[index].host = "${\(name)}"
        }
    }

    /// The variable with `${domain}` that a host ends with.
    private static func domainVariable(in host: String, _ settings: TemplateSettings) -> String? {
        var text = host
        for _ in 0..<Limits.depth {
            guard let entry = settings.variables.last(where: { text.hasSuffix("${\($0.name)}") }) else { return nil }
            // A variable with the name `domain` hides the generator from the others.
            let generates = entry.name == "domain" || !settings.variables.contains { $0.name == "domain" }
            if generates, entry.text.hasSuffix("${domain}") { return entry.name }
            text = entry.text
        }
        return nil
    }
}
