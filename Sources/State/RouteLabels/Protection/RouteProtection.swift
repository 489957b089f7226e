import Model
import Platform

/// The visitors that a route admits. It is the only definition of "weaker".
struct RouteProtection: Equatable {
    /// A request must pass each kind that the route has.
    enum Kind: String, CaseIterable {
        /// `login` or `forward-auth`, which exclude each other.
        case login
        case auth, allow
        /// A middleware of Traefik that is defined outside of the stack, or is not supported.
        case middleware

        /// The options of `martlet.route` that set it.
        var options: [String] {
            switch self {
            case .login: ["login", "forward-auth", "login-exempt", "forward-auth-headers"]
            case .auth, .allow: [rawValue]
            case .middleware: []
            }
        }
    }

    /// The visitors that pass one kind.
    enum Visitors: Equatable {
        case addresses(AddressRanges)
        /// Users, groups and tokens by their names, or users with the hashes of their passwords.
        case listed(Set<String>)
        /// Those whom a secret, a service or their permissions admit. The text tells such sources apart.
        case decidedBy(String)

        /// False if that cannot be known.
        func areAll(among other: Visitors) -> Bool {
            switch (self, other) {
            case (.addresses(let own), .addresses(let others)): others.contains(own)
            case (.listed(let own), .listed(let others)): own.isSubset(of: others)
            default: self == other
            }
        }
    }

    private var visitors: [Kind: Visitors] = [:]
    /// The paths that need no login, each with a final slash.
    private var exempt: Set<String> = []

    /// - Parameters:
    ///   - place: the requests that count, if they are only a part of those of the route.
    ///   - unknown: describes the middleware that could not be read.
    init(of route: WebRoute, at place: WebRoute? = nil, unknown: String? = nil) {
        let (options, key) = (route.options, (place ?? route).key)
        let paths = (options.exemptPaths ?? []).map { $0 + "/" }
        if !paths.contains(where: key.hasPrefix(bytes:)) {
            visitors[.login] = Self.login(options)
            exempt = Set(paths.filter { $0.hasPrefix(bytes: key) })
        }
        visitors[.auth] =
            route.files.users.map { .decidedBy(Self.baseName(ofSecret: $0)) }
            ?? options.login.map { .listed(Set($0.users.map { "\($0.name):\($0.value)" })) }
        visitors[.allow] = options.allowedRanges.map { .addresses(AddressRanges($0)) }
        visitors[.middleware] = unknown.map(Visitors.decidedBy)
    }

    /// Whether everybody is admitted.
    var isOpen: Bool { visitors.isEmpty }

    func has(_ kind: Kind) -> Bool { visitors[kind] != nil }

    /// Whether this kind may admit a request that it refuses in the other protection. Values that cannot be compared, such as two
    /// secrets or two disjoint ranges, are each weaker than the other.
    func isWeaker(than other: RouteProtection, in kind: Kind) -> Bool {
        guard let admitted = other.visitors[kind] else { return false }
        guard visitors[kind]?.areAll(among: admitted) == true else { return true }
        return kind == .login && !exempt.allSatisfy { path in other.exempt.contains(where: path.hasPrefix(bytes:)) }
    }

    /// Whether both admit the same requests by this kind.
    func isSame(as other: RouteProtection, in kind: Kind) -> Bool {
        !isWeaker(than: other, in: kind) && !other.isWeaker(than: self, in: kind)
    }

    /// `users` for `users.2`, which `secret update` has made. A deployment always uses the newest version.
    static func baseName(ofSecret name: String) -> String {
        let parts = name.split(byte: ".", omittingEmptySubsequences: false)
        return parts.count > 1 && parts.last.flatMap { UInt($0) } != nil
            ? parts.dropLast().joined(separator: ".") : name
    }

    private static func login(_ options: RouteOptions) -> Visitors? {
        switch options.audience {
        case .readers: .decidedBy("permissions")
        case .listed(let names): .listed(Set(names))
        case nil: options.forwardAuth.map { .decidedBy("\($0.isSecure) \($0.host) \($0.port ?? 0) \($0.target)") }
        }
    }
}
