import APIClient
import Compose
import Model
import Platform
import Stacks

/// A staging stack with its production stack, and the options that its commands share.
struct StagingStack {
    /// Follows the name of production in the default name.
    static let suffix = "-staging"
    static let positional = Syntax.Positional(
        "STAGING", "Name of the staging stack (default that of this directory's stack, with -staging)", .optional)
    /// The options that `apply` reads.
    static let options: [Syntax.Option] = [
        .value("domain", "HOST", "Its main host name. Further ones are derived from it"),
        .value("auth", "SECRET", "Ask for a password of this htpasswd secret on all routes, or off"),
        .value("allow", "RANGES", "Admit only these address ranges on all routes, or off"),
        .value("outbound", "MODE", "Connections to anything outside of the stack: deny or allow (default deny)"),
    ]
    static let shareOption = Syntax.Option.repeated(
        "share", "NAME", "Give it this variable or external secret of production, such as the password inside the data")

    let settings: PushSettings
    let staging: StackSettings.Staging
    let session: Session

    var name: String { settings.stack.id }

    /// - Throws: `Failure` unless the first argument, or its default, is a staging stack.
    init(_ arguments: Arguments, _ session: Session) async throws {
        let name = try arguments.positionals.first ?? StackFileArguments.naming(arguments).positionals[0] + Self.suffix
        try StackFileArguments.checkName(name)
        settings = try await session.engine.settings(of: name)
        guard let staging = settings.stack.staging else {
            throw Failure(
                "\(name) is not a staging stack",
                hint: "Name the copy, such as STACK\(Self.suffix). 'clusterctl staging create' makes one.")
        }
        self.staging = staging
        self.session = session
    }

    /// Changes the settings that `options` and `shareOption` name.
    static func apply(_ arguments: Arguments, to staging: inout StackSettings.Staging) throws {
        if let host = arguments.value("domain") { staging.host = host.lowercased() }
        if let secret = arguments.value("auth") { staging.auth = secret == "off" ? nil : secret }
        if let ranges = arguments.value("allow") { staging.allow = ranges == "off" ? nil : ranges }
        if let mode = try arguments.choice("outbound", of: ["deny", "allow"]) {
            staging.allowsOutbound = mode == "allow"
        }
        staging.shared = Set(staging.shared + arguments.values("share")).sorted()
    }
}
