import HTTP
import Platform

/// The names of the members in the policy of `POST /tokens/create`.
///
/// Other requests advise leaving an unknown member out, or ignore it if it is empty. In a policy, a misspelled member is usually a
/// limit, and a rule without it allows more than its author meant.
struct PolicyMembers: Decodable {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { return nil }
    }

    /// The names in one JSON object.
    private struct Names: Decodable {
        let all: [String]

        init(from decoder: any Decoder) throws {
            all = try decoder.container(keyedBy: Key.self).allKeys.map(\.stringValue).sorted()
        }

        func check(_ object: String, has known: [String]) throws(HTTPError) {
            guard let unknown = all.first(where: { !known.contains($0.lowercased()) }) else { return }
            let advice =
                Suggestion.nearest(to: unknown.lowercased(), among: known).map { "Did you mean '\($0)'?" }
                ?? "It can have: \(known.joined(separator: ", "))"
            throw HTTPError(.badRequest, "\(object) has no field '\(unknown.prefix(64))'. \(advice)")
        }
    }

    private struct Policy: Decodable {
        let rules: [Names]?
        let require: Names?
    }

    private let members: Names?
    private let policy: Policy?

    init(from decoder: any Decoder) throws {
        let (request, key) = (try decoder.container(keyedBy: Key.self), Key(stringValue: "Policy"))
        members = try request.decodeIfPresent(Names.self, forKey: key)
        policy = try request.decodeIfPresent(Policy.self, forKey: key)
    }

    /// - Throws: `HTTPError` 400 for an unknown member, with the name that was probably meant.
    func check() throws(HTTPError) {
        try members?.check("a policy", has: ["rules", "require"])
        try policy?.require?.check("'require'", has: ["runtime", "userns"])
        for rule in policy?.rules ?? [] {
            try rule.check("a rule", has: ["kind", "access", "labels", "domains", "prefix", "key", "part"])
        }
    }
}
