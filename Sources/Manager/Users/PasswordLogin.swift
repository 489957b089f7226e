import ControlAPI
import DockerAPI
import HTTP
import Logins
import Model
import Planning
import Platform
import Store

/// The steps of users with a password: accepting an invitation, logging in, and changing the password or the second factor.
struct PasswordLogin {
    let call: LoginCall

    private var api: ClusterAPI { call.api }
    private var form: LoginForm { call.form }

    private static let wrongPassword = HTTPError(.forbidden, "the name or the password is wrong")
    private static let wrongCode = HTTPError(
        .forbidden, "the code is wrong or was used already. Wait for the next one", reason: ErrorReason.codeRequired)

    /// The user whom the form's invitation is for.
    func invited(in snapshot: Snapshot) throws -> User {
        let (id, secret) = (form.invitation ?? "").cut(byte: "-")
        guard let user = snapshot.get(User.self, String(id)), let invitation = user.invitation,
            invitation.hash == AccessToken.hash(of: String(secret ?? "")), api.now() < invitation.expiresAt,
            !user.isDisabled
        else {
            throw HTTPError(
                .forbidden, "this invitation was used already or has expired. Ask an administrator for a new one")
        }
        return user
    }

    /// Sets the first password, and opens a session.
    func accept() async throws -> LoginResult {
        let bucket = LoginAttempts.Bucket.browser(try invited(in: api.snapshot).invitation?.hash ?? "")
        let password = try await hash(form.password ?? "", in: [bucket])
        return try await api.update { transaction in
            var user = try invited(in: transaction.snapshot)
            user.password = password
            user.invitation = nil
            return try open(user, &transaction)
        }
    }

    /// Checks the password and the second factor, and opens a session.
    func logIn() async throws -> HTTPResponse {
        let name = (form.name ?? "").trimmed.lowercased()
        let known = api.snapshot.named(User.self, name).first
        let browser = AccessToken.hash(of: form.browser ?? "")
        let buckets: [LoginAttempts.Bucket] =
            known?.browsers.contains(browser) == true
            ? [.browser(browser)] : [.account(AccessToken.hash(of: name)), call.address, .strangers]
        try api.logins.beginAttempt(in: buckets, at: api.clock.monotonic)
        guard try await api.logins.passwords.verify(form.password ?? "", against: known?.password), let known else {
            // An unknown name may be a password that was typed into the wrong field.
            return HTTPResponse.failure(Self.wrongPassword).about(known?.userName ?? "(unknown)")
        }
        if known.secondFactor != nil, form.code?.isEmpty != false {
            api.logins.forgiveAttempt(in: buckets)
            throw HTTPError(.forbidden, "enter the code of your authenticator app", reason: ErrorReason.codeRequired)
        }
        let result = try await api.update { transaction -> LoginResult? in
            guard var user = transaction.get(User.self, known.id), user.password == known.password else {
                throw Self.wrongPassword
            }
            if let factor = user.secondFactor {
                guard
                    let step = OneTimeCode.step(
                        of: form.code ?? "", key: factor.key.bytes, at: transaction.now, after: factor.lastStep)
                else { return nil }
                user.secondFactor?.lastStep = step
            }
            return try open(user, &transaction)
        }
        guard let result else { return HTTPResponse.failure(Self.wrongCode).about(known.userName) }
        api.logins.forgiveAttempt(in: buckets)
        return try LoginRoutes.answer(result)
    }

    /// Changes the password or the second factor, and ends the user's other sessions.
    func changeAccount() async throws -> HTTPResponse {
        let known = try call.user(in: api.snapshot)
        guard known.subject == nil else {
            throw Refusal(.invalid, "your provider manages your password and your second factor")
        }
        // Only somebody with a session can fill this bucket.
        let buckets = [LoginAttempts.Bucket.browser(known.id)]
        try api.logins.beginAttempt(in: buckets, at: api.clock.monotonic)
        guard try await api.logins.passwords.verify(form.password ?? "", against: known.password) else {
            return HTTPResponse.failure(HTTPError(.forbidden, "the current password is wrong")).about(known.userName)
        }
        api.logins.forgiveAttempt(in: buckets)
        let factor = try secondFactor()
        var password = known.password
        if let text = form.newPassword { password = try await hash(text, in: buckets) }
        try await api.update { transaction in
            var user = try call.user(in: transaction.snapshot)
            let present = try call.session(in: transaction.snapshot)
            var token = present.token
            user.password = password
            if form.key != nil { user.secondFactor = factor }
            if form.newPassword != nil { user.browsers.removeAll { $0 != form.browser.map(AccessToken.hash) } }
            token.sessions = [present.session]
            try transaction.put(user)
            try transaction.put(token)
        }
        return HTTPResponse(.noContent).about(known.userName)
    }

    /// The form's new second factor, once its code shows that the app has the key. Nil without a key.
    private func secondFactor() throws -> User.SecondFactor? {
        guard let key = form.key?.bytes, !key.isEmpty else { return nil }
        guard key.count == OneTimeCode.keyBytes,
            let step = OneTimeCode.step(of: form.code ?? "", key: key, at: api.now())
        else {
            throw Refusal(
                .invalid, "the code does not match the key. Check the clock of your device, and enter the next code")
        }
        return .init(key: key, lastStep: step)
    }

    private func hash(_ password: String, in buckets: [LoginAttempts.Bucket]) async throws -> User.Password {
        guard PasswordHasher.lengths.contains(password.unicodeScalars.count) else {
            throw Refusal(
                .invalid,
                "a password must have \(PasswordHasher.lengths.lowerBound) to \(PasswordHasher.lengths.upperBound) characters"
            )
        }
        try api.logins.beginAttempt(in: buckets, at: api.clock.monotonic)
        return try await api.logins.passwords.hash(password)
    }

    /// Writes the user with a secret for the browser, and opens a session. A known browser keeps its secret, because the answer may be lost.
    private func open(_ given: User, _ transaction: inout Transaction) throws -> LoginResult {
        var user = given
        let known = form.browser.flatMap { user.browsers.contains(AccessToken.hash(of: $0)) ? $0 : nil }
        let browser = known ?? Identifier.random()
        let others = user.browsers.filter { $0 != form.browser.map(AccessToken.hash) }
        user.browsers = others.suffix(UserLimits.browsers - 1) + [AccessToken.hash(of: browser)]
        try transaction.put(user)
        var result = try transaction.openSession(of: user.id)
        result.browser = browser
        return result
    }
}
