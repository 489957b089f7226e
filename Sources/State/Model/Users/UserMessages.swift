public import Platform

/// The body of `POST /cluster/users` and `POST /cluster/users/NAME`. In an update, an absent member means no change.
public struct UserRequest: Codable, Sendable, Equatable {
    public var name: String?
    public var role: Role?
    /// An empty text removes the address.
    public var email: String?
    public var groups: [String]?
    public var isDisabled: Bool?
    /// Removes the password, the second factor and all sessions, and makes a new invitation.
    public var resets: Bool?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case role = "Role"
        case email = "Email"
        case groups = "Groups"
        case isDisabled = "Disabled"
        case resets = "Reset"
    }
}

/// A user as the API shows it.
public struct UserDetail: Codable, Sendable, Equatable {
    /// How the person logs in, or why not.
    public enum Login: String, Codable, Sendable {
        case password, provider, invited, disabled
        case passwordAndCode = "password and code"
        case invitationExpired = "invitation expired"
    }

    public var id: String
    public var name: String
    public var roles: [Role]
    public var email: String?
    public var groups: [String]
    public var login: Login
    public var createdAt: Timestamp
    public var lastLoginAt: Timestamp?
    /// The end of the link of a new invitation, `#invitation=CODE`. Only the answer that makes it has it.
    public var invitation: String?
    /// The dashboard's address, with which that link begins; nil if it has no host name.
    public var dashboard: String?

    public init(_ user: User, roles: [Role], at now: Timestamp) {
        id = user.id
        name = user.userName
        self.roles = roles
        email = user.email
        groups = user.groups
        createdAt = user.createdAt
        lastLoginAt = user.lastLoginAt
        if user.isDisabled {
            login = .disabled
        } else if let invitation = user.invitation {
            login = now < invitation.expiresAt ? .invited : .invitationExpired
        } else {
            login = user.subject != nil ? .provider : user.secondFactor == nil ? .password : .passwordAndCode
        }
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case roles = "Roles"
        case email = "Email"
        case groups = "Groups"
        case login = "Login"
        case createdAt = "CreatedAt"
        case lastLoginAt = "LastLoginAt"
        case invitation = "Invitation"
        case dashboard = "Dashboard"
    }
}

/// The answer to a login.
public struct LoginResult: Codable, Sendable, Equatable {
    /// The secret of the new session, in the form of a token.
    public var secret: String
    public var name: String
    public var expiresAt: Timestamp
    /// The secret that the browser sends with its later attempts. See `User.browsers`.
    public var browser: String?

    public init(secret: String, name: String, expiresAt: Timestamp) {
        self.secret = secret
        self.name = name
        self.expiresAt = expiresAt
    }

    enum CodingKeys: String, CodingKey {
        case secret = "Secret"
        case name = "Name"
        case expiresAt = "ExpiresAt"
        case browser = "Browser"
    }
}

/// The headers with which the dashboard's site passes a step of a login to the leader (docs/design/logins.md).
public enum LoginField {
    /// The visitor's IP address.
    public static let address = "X-Martlet-Address"
    /// The secret of the visitor's session.
    public static let session = "X-Martlet-Session"
    /// In the answer: the name of the user whom the step was about, if the audit log is to record it.
    public static let user = "X-Martlet-User"
}
