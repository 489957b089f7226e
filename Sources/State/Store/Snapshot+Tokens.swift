public import Model

extension Snapshot {
    /// The tokens that programs use, without those that hold the rights of users.
    public var programTokens: [AccessToken] { all(AccessToken.self) { $0.userName == nil } }

    /// Whether there is any of these.
    public var hasProgramTokens: Bool { count(AccessToken.self) > count(User.self) }
}
