// The four-letter words of the servers that allow more than Apache's default without being asked to.
#pragma once
#include <string_view>

namespace kz::zk {

// All but dump and wch*, which describe znodes and watches whatever their ACLs say.
inline constexpr std::string_view kOpenFourLetterWords =
    "conf,cons,crst,dirs,envi,gtmk,hash,isro,mntr,ruok,srst,srvr,stat,stmk";

}  // namespace kz::zk
