import Access
import ControlAPI
import HTTP
import Logins
import Model
import Planning
import Platform
import Store

/// `POST /cluster/logins/STEP`: the steps of all logins (docs/design/logins.md). The dashboard's site calls them for its visitors.
enum LoginRoutes {
    private enum Step: String {
        case methods, invitation, accept, password, account, code, terminal, visitor
        case changeAccount = "change-account"
        case beginProvider = "begin-provider"
        case endProvider = "end-provider"
    }

    /// What the login page offers.
    private struct Methods: Encodable {
        let hasPasswords: Bool
        let provider: String?

        enum CodingKeys: String, CodingKey {
            case hasPasswords = "Passwords"
            case provider = "Provider"
        }
    }

    private static let bodyBytes = 64 << 10

    static func register(in leader: inout LeaderRoutes) {
        // The site writes the entries of the audit log, because it knows the visitor.
        leader.post("/cluster/logins/{step}", .admin(.cluster, .all).unaudited) { api, request in
            guard let step = Step(rawValue: try request.capture("step")) else {
                throw HTTPError(.notFound, "page not found")
            }
            let login = LoginCall(
                api: api, form: try await request.decode(LoginForm.self, upTo: bodyBytes),
                address: .of(address: request.headers[LoginField.address] ?? ""),
                secret: request.headers[LoginField.session])
            switch step {
            case .methods:
                let hasPasswords = api.snapshot.contains(User.self) { $0.subject == nil }
                return try .json(Methods(hasPasswords: hasPasswords, provider: ProviderLogin(call: login).title))
            case .invitation:
                return try .json(["Name": try PasswordLogin(call: login).invited(in: api.snapshot).userName])
            case .accept: return try answer(await PasswordLogin(call: login).accept())
            case .password: return try await PasswordLogin(call: login).logIn()
            case .account: return try .json(api.snapshot.detail(of: try login.user(in: api.snapshot), at: api.now()))
            case .changeAccount: return try await PasswordLogin(call: login).changeAccount()
            case .beginProvider: return try .json(["URL": try await ProviderLogin(call: login).begin()])
            case .endProvider: return try answer(await ProviderLogin(call: login).end())
            case .code: return try .json(await HostLogin(call: login).issueCode())
            case .terminal: return try answer(await HostLogin(call: login).logInTerminal())
            case .visitor: return try await HostLogin(call: login).answerVisitor()
            }
        }
    }

    /// The answer to a login that has succeeded.
    static func answer(_ result: LoginResult) throws -> HTTPResponse { try .json(result).about(result.name) }
}

/// The members of the bodies of all steps.
struct LoginForm: Codable, Sendable {
    var name: String?
    var password: String?
    var newPassword: String?
    /// The code of an authenticator app, of the provider, or of `LoginDesk`.
    var code: String?
    /// The key of a new second factor. An empty one removes it.
    var key: Base64Bytes?
    var invitation: String?
    var browser: String?
    /// The secret with which a browser or a terminal has begun its login, and its hash.
    var secret: String?
    var challenge: String?
    var state: String?
    /// The request of a route's visitor.
    var host: String?
    var target: String?
    var cookies: String?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case password = "Password"
        case newPassword = "NewPassword"
        case code = "Code"
        case key = "Key"
        case invitation = "Invitation"
        case browser = "Browser"
        case secret = "Secret"
        case challenge = "Challenge"
        case state = "State"
        case host = "Host"
        case target = "Target"
        case cookies = "Cookies"
    }
}

/// One step of a login, with what is known of the visitor.
struct LoginCall: Sendable {
    static let noSession = HTTPError(.unauthorized, "you are not logged in, or your session has ended")

    let api: ClusterAPI
    let form: LoginForm
    let address: LoginAttempts.Bucket
    /// The secret of the browser's session.
    let secret: String?

    /// The browser's session, with its token.
    func session(in snapshot: Snapshot) throws -> (token: AccessToken, session: TokenSession) {
        guard let (id, secret) = secret.flatMap(AccessToken.parts), let token = snapshot.get(AccessToken.self, id),
            let session = token.session(AccessToken.hash(of: secret), now: api.now()), session.isForTerminal != true
        else { throw Self.noSession }
        return (token, session)
    }

    /// The user of the browser's session.
    func user(in snapshot: Snapshot) throws -> User {
        guard let user = snapshot.get(User.self, try session(in: snapshot).token.id) else {
            throw Refusal(.notFound, "you are logged in with a token, which has no account")
        }
        return user
    }
}

extension HTTPResponse {
    /// The answer with the name of the user whom the audit log is to record.
    func about(_ name: String) -> HTTPResponse {
        var response = self
        response.headers[LoginField.user] = name
        return response
    }
}
